import assert from "node:assert/strict";
import { ACTIONS, concerns, governs, guestRole, isChange } from "./rule.ts";

const SUBJECTS = [
  { name: "ada", groups: new Set(["staff"]) },
  { name: "bob" },
  ...["node:beta", "node:pi", "node:visitor"].map((name) => ({
    name,
    exports: [],
    groups: new Set(["staff"]),
  })),
];
const ROLES = new Map([["beta", "member"], ["pi", "reader"], ["visitor", guestRole("reader")]]);

function concerned(fields, byName = false) {
  const rule = { effect: "deny", who: ["everyone"], except: [], isAgreed: false, ...fields };
  return SUBJECTS.filter((subject) => concerns(rule, subject, ROLES, byName)).map(({ name }) => name).join(
    " ",
  );
}

Deno.test("a rule concerns those whom it names, without its exceptions", () => {
  const rows = [
    [{}, "ada bob node:beta node:pi node:visitor"],
    [{ who: ["bob", "node:pi"] }, "bob node:pi"],
    [{ who: ["group:staff"] }, "ada"],
    [{ who: ["node:*"] }, "node:beta node:pi node:visitor"],
    [{ who: ["role:member"] }, "node:beta"],
    [{ except: ["group:staff", "node:*"] }, "bob"],
    [{ who: ["ada"], except: ["everyone"] }, ""],
  ];
  for (const [fields, expected] of rows) assert.equal(concerned(fields), expected, JSON.stringify(fields));
  assert.equal(concerned({ who: ["everyone", "bob"] }, true), "bob");
});

Deno.test("a denial for a role covers its guests, and an exception for the role does not free them", () => {
  assert.equal(concerned({ who: ["role:reader"] }), "node:pi node:visitor");
  assert.equal(concerned({ who: ["node:*"], except: ["role:reader"] }), "node:beta node:visitor");
});

Deno.test("no rule allows another node anything, and an agreed rule concerns no local user", () => {
  assert.equal(concerned({ effect: "allow" }), "ada bob");
  assert.equal(concerned({ isAgreed: true }), "node:beta node:pi node:visitor");
});

Deno.test("denying walk denies all but sync, allowing read allows walk, and no other action implies one", () => {
  for (const effect of ["allow", "deny", "audit"]) {
    for (const named of ACTIONS) {
      const expected = {
        "deny walk": ACTIONS.filter((action) => action !== "sync"),
        "allow read": ["walk", "read"],
      }[`${effect} ${named}`] ?? [named];
      assert.deepEqual(ACTIONS.filter((action) => governs({ effect, actions: [named] }, action)), expected);
    }
  }
});

Deno.test("every action that can alter files or hold up their writers counts as a change", () => {
  assert.deepEqual(ACTIONS.filter(isChange), [
    "write",
    "create",
    "remove",
    "setattr",
    "bind",
    "sync",
    "borrow",
  ]);
});
