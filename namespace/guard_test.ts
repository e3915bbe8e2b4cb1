/** Each check of the guard, with a request that only this check refuses, and a similar one that passes. */
import assert from "node:assert/strict";
import {
  type Attr,
  type Change,
  errnoName,
  errnoOf,
  O,
  type RequestContext,
  S,
  type User,
} from "../9p/mod.ts";
import { Policy } from "../policies/mod.ts";
import { parsePolicy } from "../policies/text/mod.ts";
import { namesOf } from "./mod.ts";
import type { AuditEntry } from "./auditor.ts";
import { type Files, Guard } from "./guard.ts";
import type { Mount } from "./mount.ts";
import { Node } from "./node.ts";
import { Want } from "./permission.ts";
import type { Positions } from "./positions.ts";

const PART = `.lux9-part-${"0".repeat(24)}`;

/** The mode and the owner of each file. */
const FILES: Record<string, [mode: number, uid: string]> = {
  "/open": [S.IFDIR | 0o777, "ann"],
  "/open/public": [S.IFREG | 0o666, "ann"],
  "/open/readable": [S.IFREG | 0o644, "ann"],
  "/open/private": [S.IFREG | 0o600, "ann"],
  "/open/program": [S.IFREG | 0o711, "ann"],
  "/open/eves": [S.IFREG | 0o600, "eve"],
  "/open/dir": [S.IFDIR | 0o755, "ann"],
  "/open/evesDir": [S.IFDIR | 0o700, "eve"],
  [`/open/${PART}`]: [S.IFREG | 0o600, "eve"],
  "/other": [S.IFDIR | 0o777, "ann"],
  "/fixed": [S.IFDIR | 0o755, "ann"],
  "/fixed/eves": [S.IFREG | 0o600, "eve"],
  [`/fixed/${PART}`]: [S.IFREG | 0o600, "eve"],
  "/unsearchable": [S.IFDIR | 0o766, "ann"],
  "/unsearchable/eves": [S.IFREG | 0o600, "eve"],
  "/sticky": [S.IFDIR | 0o1777, "ann"],
  "/sticky/anns": [S.IFREG | 0o666, "ann"],
  "/sticky/eves": [S.IFREG | 0o600, "eve"],
  [`/other/${PART}`]: [S.IFREG | 0o600, "ann"],
};

function callBy(name: string, more: Partial<User> = {}): RequestContext {
  const user: User = { name, groups: new Set([name]), standing: "claimed", ...more };
  return { user, signal: new AbortController().signal };
}

const OWNER = callBy("root", { standing: "owner" });
const EVE = callBy("eve");
const NONE = callBy("none", { standing: "none" });
const peer = (path: string, write = true, isGrant = false) =>
  callBy("node:beta", { exports: [{ path, write, compute: false, isGrant }] });
const PEER = peer("/");

const at = (path: string, mount?: Mount) => new Node(mount, INNERS.getOrInsert(path, { path }));
const INNERS = new Map<string, { path: string }>();
const pathOf = ({ inner }: Node) => (inner as { path: string }).path;

const deny = (actions: string, path: string) => ({ deny: actions.split(" "), who: "everyone", path });
const allow = (actions: string, path: string) => ({ allow: actions.split(" "), who: "eve", path });

/** A guard over `FILES` with these rules. */
function guardOf(rules: object[] = [], changed: Partial<Files> = {}, audited: AuditEntry[] = []): Guard {
  const policy = new Policy(parsePolicy("p.yaml", JSON.stringify({ rules })).rules);
  const files: Files = {
    getattr(node) {
      const [mode, uid] = FILES[pathOf(node)];
      return { mode, uid, gid: uid } as Attr;
    },
    aclGrants: () => undefined,
    holder: (node) => at(pathOf(node).replace(/\/[^/]*$/, "")),
    path: (node, name) => name === undefined ? pathOf(node) : `${pathOf(node)}/${name}`,
    members: (node) => [node],
    exportable: (member) => [member],
    ...changed,
  };
  const positions: Pick<Positions, "of"> = {
    of: (node, name) => rules.length > 0 ? policy.at([namesOf(files.path(node, name))]) : undefined,
  };
  return new Guard(files, positions as Positions, {
    recordsOwner: false,
    record: (one) => audited.push(one),
  });
}

type Request = (guard: Guard) => unknown;
/** `outcome` is `ok` or the name of an errno. */
type Case = [what: string, outcome: string, request: Request, rules?: object[], changed?: Partial<Files>];

function test(name: string, cases: Case[]): void {
  Deno.test(`Guard.${name}`, async () => {
    for (const [what, expected, request, rules, changed] of cases) {
      const guard = guardOf(rules, changed);
      const outcome = await Promise.try(() => request(guard)).then(() => "ok", (thrown) => {
        return errnoName(errnoOf(thrown));
      });
      assert.equal(outcome, expected, `${what}: expected ${expected}, and got ${outcome}`);
    }
  });
}

const check =
  (path: string, action: "read" | "write", call: RequestContext, mount?: Mount): Request => (guard) =>
    guard.check(at(path, mount), action, call);
const NET = { isExportable: "by grant" } as Mount;
const ORDINARY = { isExportable: true } as Mount;

test("check: defaults and exports", [
  ["none reads", "ok", check("/open", "read", NONE)],
  ["none writes", "EACCES", check("/open", "write", NONE)],
  ["an exported path", "ok", check("/open", "write", peer("/open"))],
  ["a path outside the export", "EACCES", check("/other", "read", peer("/open"))],
  ["a write to a read-only export", "EACCES", check("/open", "write", peer("/open", false))],
  ["a control file", "EACCES", check("/open", "read", PEER), [], { exportable: () => undefined }],
  ["a bind from outside the export", "EACCES", check("/open", "read", peer("/open")), [], {
    exportable: (member) => [member, at("/other")],
  }],
  ["a union with one exported member", "ok", check("/open", "read", peer("/open")), [], {
    members: (node) => [at("/other"), node],
  }],
  ["/net by a grant", "ok", check("/net", "read", peer("/net", true, true), NET)],
  ["/net by an export of the root", "EACCES", check("/net", "read", PEER, NET)],
  ["a user's mount by a grant", "EACCES", check("/net", "read", peer("/net", true, true), ORDINARY)],
]);

const checkRules = (call: RequestContext, name?: string): Request => (guard) =>
  guard.checkRules(at("/open"), "read", call, name);

test("checkRules", [
  ["a denied file", "EACCES", checkRules(EVE), [deny("read", "/open")]],
  ["a denied name", "EACCES", checkRules(EVE, "x"), [deny("read", "/open/x")]],
  ["another name", "ok", checkRules(EVE, "y"), [deny("read", "/open/x")]],
  ["the owner", "ok", checkRules(OWNER), [deny("read", "/open")]],
]);

Deno.test("Guard: a refusal by a written rule is audited once, and one by a default is not", () => {
  const audited: AuditEntry[] = [];
  const guard = guardOf([deny("read", "/open")], {}, audited);
  assert.throws(() => guard.open(at("/open"), O.RDONLY, EVE), (thrown) => guard.hasReported(thrown));
  assert.throws(() => guard.open(at("/other"), O.WRONLY, NONE), (thrown) => !guard.hasReported(thrown));
  assert.deepEqual(audited.map(({ user, action, path }) => [user, action, path]), [["eve", "read", "/open"]]);
});

const walk = (path: string, call = EVE): Request => (guard) => guard.walk(at(path), call);

test("walk", [
  ["with the execute bit", "ok", walk("/fixed")],
  ["without it", "EACCES", walk("/unsearchable")],
  ["an ACL without it", "EACCES", walk("/fixed"), [], { aclGrants: () => [Want.READ] }],
  ["a deny rule", "EACCES", walk("/fixed"), [deny("walk", "/fixed")]],
  ["an allow rule", "ok", walk("/unsearchable"), [allow("walk", "/unsearchable")]],
  ["the owner", "ok", walk("/unsearchable", OWNER), [deny("walk", "/")]],
  ["a peer in its export", "ok", walk("/unsearchable", PEER)],
  ["a peer outside it", "EACCES", walk("/fixed", peer("/open"))],
  ["a peer under a deny rule", "EACCES", walk("/fixed", PEER), [deny("walk", "/fixed")]],
]);

const open = (name: string, flags: number): Request => (guard) => guard.open(at(`/open/${name}`), flags, EVE);

test("open", [
  ["reading a readable file", "ok", open("readable", O.RDONLY)],
  ["reading a private file", "EACCES", open("private", O.RDONLY)],
  ["writing a readable file", "EACCES", open("readable", O.WRONLY)],
  ["truncating it", "EACCES", open("readable", O.RDONLY | O.TRUNC)],
  ["running it", "EACCES", open("readable", O.EXEC)],
  ["running a program", "ok", open("program", O.EXEC)],
  ["reading against a rule", "EACCES", open("public", O.RDWR), [deny("read", "/open")]],
  ["writing against a rule", "EACCES", open("public", O.RDWR), [deny("write", "/open")]],
  ["writing where only reading is denied", "ok", open("public", O.WRONLY), [deny("read", "/open")]],
  ["reading by a rule", "ok", open("private", O.RDONLY), [allow("read", "/open")]],
  ["writing by a rule for reading", "EACCES", open("private", O.RDWR), [allow("read", "/open")]],
]);

const create = (dir: string, type: number = S.IFREG, call = EVE): Request => (guard) =>
  guard.create(at(dir), "new", { mode: type | 0o644, uid: call.user.name }, call);

test("create", [
  ["in a writable directory", "ok", create("/open")],
  ["without the write bit", "EACCES", create("/fixed")],
  ["without the execute bit", "EACCES", create("/unsearchable")],
  ["by a rule", "ok", create("/fixed"), [allow("create", "/fixed")]],
  ["against a rule", "EACCES", create("/open"), [deny("create", "/open/new")]],
  ["a file where writing is denied", "EACCES", create("/open"), [deny("write", "/open/new")]],
  ["a directory there", "ok", create("/open", S.IFDIR), [deny("write", "/open/new")]],
  ["a device", "EPERM", create("/open", S.IFCHR)],
  ["a device by a peer", "EPERM", create("/open", S.IFCHR, PEER)],
]);

Deno.test("Guard.create: a new file gets no group that its user is not in", async () => {
  const creation = { mode: S.IFREG | 0o644, uid: "eve", gid: "ann" };
  assert.equal((await guardOf().create(at("/open"), "new", creation, EVE)).gid, undefined);
});

const remove = (path: string): Request => (guard) => guard.remove(at(path), EVE);

test("remove", [
  ["from a writable directory", "ok", remove("/open/private")],
  ["without the write bit", "EACCES", remove("/fixed/eves")],
  ["without the execute bit", "EACCES", remove("/unsearchable/eves")],
  ["one's own file from a sticky directory", "ok", remove("/sticky/eves")],
  ["another's file from there", "EPERM", remove("/sticky/anns")],
  ["against a rule", "EACCES", remove("/open/eves"), [deny("remove", "/open")]],
  ["by a rule", "ok", remove("/fixed/eves"), [allow("remove", "/fixed")]],
  ["one's own upload against a rule", "ok", remove(`/open/${PART}`), [deny("remove", "/open")]],
  ["another's upload", "EACCES", remove(`/other/${PART}`), [deny("remove", "/other")]],
  ["one's own upload by a right to create", "ok", remove(`/fixed/${PART}`), [allow("create", "/fixed")]],
  ["another file by that right", "EACCES", remove("/fixed/eves"), [allow("create", "/fixed")]],
]);

const rename = (from: string, dir: string, replaced?: string): Request => (guard) =>
  guard.rename(at(from), at(dir), replaced ?? "new", replaced ? at(`${dir}/${replaced}`) : undefined, EVE);

test("rename", [
  ["between writable directories", "ok", rename("/open/eves", "/other")],
  ["out of a directory without the write bit", "EACCES", rename("/fixed/eves", "/open")],
  ["into a directory without the write bit", "EACCES", rename("/open/eves", "/fixed")],
  ["into a directory without the execute bit", "EACCES", rename("/open/eves", "/unsearchable")],
  ["over another's file in a sticky directory", "EPERM", rename("/open/eves", "/sticky", "anns")],
  ["another's directory, in its parent", "ok", rename("/open/dir", "/open")],
  ["another's directory, to a new parent", "EACCES", rename("/open/dir", "/other")],
  ["another's file, to a new parent", "ok", rename("/open/private", "/other")],
  ["where removing is denied", "EACCES", rename("/open/eves", "/open"), [deny("remove", "/open")]],
  ["where creating is denied", "EACCES", rename("/open/eves", "/open"), [deny("create", "/open")]],
  ["where writing is denied", "EACCES", rename("/open/eves", "/open"), [deny("write", "/open")]],
  ["out of a deny rule", "EACCES", rename("/open/eves", "/other"), [deny("read", "/open")]],
  ["the same in one directory", "EACCES", rename("/open/eves", "/open"), [deny("read", "/open/eves")]],
  ["within a deny rule", "ok", rename("/open/eves", "/open"), [deny("read", "/open")]],
  ["a directory with a denied file", "EACCES", rename("/open/evesDir", "/other"), [
    deny("read", "/open/evesDir/x"),
  ]],
  ["a directory over an unwritable path", "EACCES", rename("/open/evesDir", "/other"), [
    deny("write", "/other/new/x"),
  ]],
  ["a directory over a path that may not be created", "EACCES", rename("/open/evesDir", "/other"), [
    deny("create", "/other/new/x"),
  ]],
  ["into a rule against reading", "ok", rename("/open/eves", "/other"), [deny("read", "/other")]],
  ["one's own file into an allow rule", "ok", rename("/open/eves", "/other"), [allow("read", "/other")]],
  ["another's file into it", "EXDEV", rename("/open/private", "/other"), [allow("read", "/other")]],
  ["one's own directory into it", "EXDEV", rename("/open/evesDir", "/other"), [allow("read", "/other")]],
]);

const link = (from: string, dir: string, call = EVE): Request => (guard) =>
  guard.link(at(from), at(dir), "new", call);

test("link", [
  ["a writable file", "ok", link("/open/public", "/other")],
  ["a file that is only readable", "EPERM", link("/open/readable", "/other")],
  ["the same by a peer", "ok", link("/open/readable", "/other", PEER)],
  ["into a directory without the write bit", "EACCES", link("/open/eves", "/fixed")],
  ["out of a read-only export", "EACCES", (guard) => {
    const exports = [{ path: "/open", write: false, compute: false }, ...peer("/other").user.exports!];
    return link("/open/public", "/other", callBy("node:beta", { exports }))(guard);
  }],
  ["out of a deny rule", "EACCES", link("/open/eves", "/other"), [deny("read", "/open")]],
  ["the same by the owner", "ok", link("/open/eves", "/other", OWNER), [deny("read", "/open")]],
]);

const setattr = (name: string, change: Change, isOpen = false, call = EVE): Request => (guard) =>
  guard.setattr(at(`/open/${name}`), change, isOpen, call);
const CHMOD = { mode: 0o644 };
const TRUNCATE = { size: 0, mtime: "now" } as const;

test("setattr", [
  ["chmod of one's own file", "ok", setattr("eves", CHMOD)],
  ["chmod of another's", "EPERM", setattr("public", CHMOD)],
  ["the same by a peer", "ok", setattr("public", CHMOD, false, PEER)],
  ["chmod against a rule", "EACCES", setattr("eves", CHMOD), [deny("setattr", "/open")]],
  ["chmod by a rule", "ok", setattr("private", CHMOD), [allow("setattr", "/open")]],
  ["setuid by a rule", "EPERM", setattr("private", { mode: 0o4755 }), [allow("setattr", "/open")]],
  ["truncating a readable file", "EACCES", setattr("readable", TRUNCATE)],
  ["the same while it is open for writing", "ok", setattr("readable", TRUNCATE, true)],
  ["truncating where only setattr is denied", "ok", setattr("eves", TRUNCATE), [deny("setattr", "/open")]],
  ...[{ mode: 0o644 }, { flags: 0 }, { uid: "eve" }, { gid: "eve" }, { atime: "now" } as const].map((
    more,
  ): Case => [
    `truncating there with ${Object.keys(more)}`,
    "EACCES",
    setattr("eves", { size: 0, ...more }),
    [deny("setattr", "/open")],
  ]),
  ["chmod and truncating, where writing is denied", "EACCES", setattr("eves", { ...CHMOD, size: 0 }), [
    deny("write", "/open"),
  ]],
  ["the same by a rule for setattr alone", "EACCES", setattr("private", { ...CHMOD, size: 0 }), [
    allow("setattr", "/open"),
  ]],
  ["the same on an open file", "ok", setattr("private", { ...CHMOD, size: 0 }, true), [
    allow("setattr", "/open"),
  ]],
  ["touching and truncating by a rule for writing", "ok", setattr("private", { size: 0, atime: "now" }), [
    allow("write", "/open"),
  ]],
]);

const borrow = (path: string, isExclusive = false, call = EVE): Request => (guard) =>
  guard.borrow(at(path), isExclusive, call);
const token = (write: boolean) => callBy("root", { standing: "owner", scopes: [{ path: "/open", write }] });

test("borrow", [
  ["one's own file", "ok", borrow("/open/eves", true)],
  ["another's file", "EACCES", borrow("/open/public")],
  ["the same by a rule", "ok", borrow("/open/public"), [allow("borrow", "/open")]],
  ["by the owner", "ok", borrow("/open/public", true, OWNER)],
  ["by a token that may write", "ok", borrow("/open/public", true, token(true))],
  ["by a token that may only read", "EACCES", borrow("/open/public", false, token(false))],
  ["against a rule", "EACCES", borrow("/open/eves"), [deny("borrow", "/open")]],
  ["where reading is denied", "EACCES", borrow("/open/eves"), [deny("read", "/open")]],
  ["shared, where writing is denied", "ok", borrow("/open/eves"), [deny("write", "/open")]],
  ["exclusive, where writing is denied", "EACCES", borrow("/open/eves", true), [deny("write", "/open")]],
  ["a directory with a denied file", "EACCES", borrow("/open/evesDir"), [deny("borrow", "/open/evesDir/x")]],
]);

const xattr = (file: string, name: string, wanted: number, call = EVE): Request => (guard) =>
  guard.xattr(at(`/open/${file}`), name, wanted, call);

test("xattr", [
  ["reading that of a readable file", "ok", xattr("readable", "user.a", Want.READ)],
  ["reading that of a private file", "EACCES", xattr("private", "user.a", Want.READ)],
  ["the same by a rule", "ok", xattr("private", "user.a", Want.READ), [allow("read", "/open")]],
  ["listing those of a private file", "ok", xattr("private", "", Want.READ)],
  ["writing that of a readable file", "EACCES", xattr("readable", "user.a", Want.WRITE)],
  ["reading against a rule", "EACCES", xattr("eves", "user.a", Want.READ), [deny("read", "/open")]],
  ["writing against a rule", "EACCES", xattr("eves", "user.a", Want.WRITE), [deny("setattr", "/open")]],
  ["reading a label", "ok", xattr("private", "security.selinux", Want.READ)],
  ["writing capabilities", "EPERM", xattr("eves", "security.capability", Want.WRITE)],
  ["the same by the owner", "ok", xattr("eves", "security.capability", Want.WRITE, OWNER)],
  ["reading a trusted attribute", "EPERM", xattr("eves", "trusted.a", Want.READ)],
  ["writing an ACL", "EOPNOTSUPP", xattr("eves", "system.posix_acl_access", Want.WRITE)],
  ["waiting for history", "ok", xattr("private", "lux9.history@0", Want.READ)],
  ["writing that attribute", "EPERM", xattr("eves", "lux9.history@0", Want.WRITE)],
  ["reading a version", "EPERM", xattr("eves", "lux9.history@1", Want.READ)],
  ["waiting outside an export", "EACCES", xattr("private", "lux9.history@0", Want.READ, peer("/other"))],
]);

Deno.test("Guard.access: the bits that rules and modes together give a local user", async () => {
  const { READ, WRITE, EXEC } = Want;
  const cases: [path: string, rules: object[], bits: number][] = [
    ["/open/readable", [], READ],
    ["/open/program", [], EXEC],
    ["/open/public", [deny("read", "/open")], WRITE],
    ["/open/private", [allow("read write", "/open")], READ | WRITE],
    ["/open", [deny("create", "/open")], READ | EXEC],
    ["/open", [deny("read", "/open")], WRITE | EXEC],
  ];
  for (const [path, rules, bits] of cases) {
    assert.equal(await guardOf(rules).access(at(path), EVE), bits, `${path} under ${JSON.stringify(rules)}`);
  }
  for (const call of [OWNER, PEER]) {
    assert.throws(() => guardOf().access(at("/open"), call), { code: "ENODATA" });
  }
});
