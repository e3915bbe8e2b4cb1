import assert from "node:assert/strict";
import { parseConfig } from "./config.ts";

const problem = (text: string): string => {
  try {
    parseConfig(text, "lux9.yaml");
  } catch (thrown) {
    return (thrown as Error).message;
  }
  return "";
};

Deno.test("parseConfig: an empty file is all defaults", () => {
  assert.deepEqual(parseConfig(""), { listen: [], mounts: [], users: {}, groups: {} });
});

Deno.test("parseConfig: takes listeners, mounts of every kind, users and groups", () => {
  const config = parseConfig(`
listen: ["tcp!127.0.0.1!5640,users=none"]
mounts:
  - {at: /data, host: files}
  - {at: /tmp, mem: {bytesMax: 1000000}}
  - {at: /n/other, import: "tcp!127.0.0.1!5641"}
  - {at: /x, bind: /data/x, order: before, create: true}
  - {at: /notes, volume: notes, durable: clunk}
users: {alice: {uid: 1000, groups: [staff]}}
groups: {staff: 50}
`);
  assert.equal(config.mounts.length, 5);
  assert.equal(config.mounts[1].place, "lux9.yaml:5:5");
  assert.deepEqual(config.users.alice, { uid: 1000, groups: ["staff"] });
});

Deno.test("parseConfig: an export names a path of files and the nodes that see it", () => {
  assert.deepEqual(parseConfig("export: [{path: /data, to: [beta], write: true}]").export, [
    { path: "/data", to: ["beta"], write: true, compute: false },
  ]);
  assert.match(problem("export:\n  - {path: /data}\n"), /^lux9\.yaml:2:5: export\.0\.to/);
  assert.match(problem("export:\n  - {path: /data, to: []}\n"), /^lux9\.yaml:2:23: .*must name the nodes/);
  for (const path of ["/data/", "//data", "/data/../secret", "/."]) {
    assert.match(problem(`export: [{path: ${path}, to: [beta]}]`), /^lux9\.yaml:1:17: .*must have no/, path);
  }
  assert.equal(parseConfig("export: [{path: /, to: [beta]}, {path: /notes, to: [b]}]").export?.length, 2);
});

Deno.test("parseConfig: a rule of merging is a list of globs", () => {
  assert.deepEqual(parseConfig('merge: ["*.md", "!drafts/**"]').merge, ["*.md", "!drafts/**"]);
  assert.throws(() => parseConfig('merge: ["!"]'), /merge.*must be a glob/s);
  assert.throws(() => parseConfig("merge: ['']"), /must be a glob/);
});

Deno.test("parseConfig: how long copies are waited for is days", () => {
  assert.deepEqual(parseConfig("copies: {days: 30}").copies, { days: 30 });
  assert.match(problem("copies: {days: -1}"), /^lux9\.yaml:1:16: copies\.days/);
});

Deno.test("parseConfig: what members of a mesh get, and where the node is found by them", () => {
  const { mesh, export: exported } = parseConfig(`
mesh: {listen: ["tcp!0.0.0.0!5641"], relay: true}
export:
  - {path: /data, to: [beta], write: true}
`);
  assert.deepEqual(mesh, { listen: ["tcp!0.0.0.0!5641"], relay: true });
  assert.deepEqual(exported, [{ path: "/data", to: ["beta"], write: true, compute: false }]);
  assert.match(problem("export: [{path: data, to: [beta]}]"), /^lux9\.yaml:1:17: export\.0\.path/);
  assert.match(problem("mesh: {listen: ['unix!/x']}"), /tcp!HOST!PORT/);
});

Deno.test("parseConfig: a mistake is told with file, line and column", () => {
  assert.match(problem("mounts:\n  - {at: data, mem: {}}\n"), /^lux9\.yaml:2:\d+: mounts\.0/);
  assert.match(problem("users:\n  alice: {uid: -1}\n"), /^lux9\.yaml:2:16: users\.alice\.uid/);
  assert.match(problem("mounts:\n\t- x\n"), /^lux9\.yaml:2:1: /);
  assert.match(problem("listen: ['tcp!0.0.0.0!564']\n"), /^lux9\.yaml:1:10: .*beyond-loopback/);
  assert.match(problem("listen: []\ncolour: blue\n"), /^lux9\.yaml:2:1: .*colour/);
  assert.match(
    problem("users:\n  alice:\n    uid: 1\n    name: x\n"),
    /^lux9\.yaml:4:5: users\.alice: .*name/,
  );
  assert.match(
    problem("mounts:\n  - {at: /a, volume: a, durable: always}\n"),
    /^lux9\.yaml:2:\d+: mounts\.0.*clunk/,
  );
  assert.match(problem("&a [*a, *a]"), /lux9\.yaml/);
});

Deno.test("parseConfig: a wrong key or word is named, with what was probably meant", () => {
  const cases: readonly (readonly [text: string, complaint: string])[] = [
    [
      "mounts:\n  - {at: /p, host: /tmp, order: After}\n",
      '2:33: mounts.0: order must be replace, before or after, not "After": write after',
    ],
    ["mounts:\n  - at: /p\n    hosts: /tmp\n", '3:5: mounts.0: unknown key "hosts": did you mean host?'],
    ["mounts: [{At: /p, host: /tmp}]", '1:11: mounts.0: unknown key "At": did you mean at?'],
    [
      "servers: {a: {builtin: kv, limits: {memroy: 1G}}}",
      '1:37: servers.a.limits: unknown key "memroy": did you mean memory?',
    ],
    ["Mounts: []", '1:1: the file: unknown key "Mounts": did you mean mounts?'],
    ["mounts: [{host: /p}]", "1:10: mounts.0: at is missing"],
    [
      "mounts: [{at: /p, mem: {bytesmax: 5}}]",
      '1:25: mounts.0.mem: unknown key "bytesmax": did you mean bytesMax?',
    ],
    [
      "export: [{path: /data, to: [b], write: yes}]",
      '1:40: export.0.write: must be true or false, not "yes": write true',
    ],
    [
      "listen: tcp!127.0.0.1!1",
      '1:9: listen: must be a list, not "tcp!127.0.0.1!1": write it in [ ]',
    ],
    [
      "users: {alice: {uid: '1000'}}",
      '1:22: users.alice.uid: must be a number, not "1000": leave out the quotes',
    ],
    ["users: {'a b': {uid: 1}}", "1:16: users.a b: must have no blanks, colons, commas or slashes"],
  ];
  for (const [text, complaint] of cases) assert.equal(problem(text), `lux9.yaml:${complaint}`);
  // Nothing there is near, so all that may be there is said.
  assert.match(
    problem("mounts: [{at: /p, folder: a}]"),
    /1:19: .*unknown key "folder": must have at, and one/,
  );
});

Deno.test("parseConfig: takes what editors of Windows write, and a key whose list is a comment", () => {
  const text = "mounts:\r\n#  - {at: /a, mem: {}}\r\ncopies: {days: 3}\r\n";
  const utf16 = new Uint8Array(new Uint16Array([0xfeff, ...Array.from(text, (c) => c.charCodeAt(0))]).buffer);
  for (const bytes of [text, `\ufeff${text}`, utf16]) {
    const { mounts, copies } = parseConfig(bytes);
    assert.deepEqual({ mounts, copies }, { mounts: [], copies: { days: 3 } });
  }
  const latin1 = Uint8Array.from("listen: []\nmerge: [gr\xfc\xdfe]\n", (c) => c.charCodeAt(0));
  assert.throws(() => parseConfig(latin1), /lux9\.yaml:2:11: this character is not UTF-8/);
});

Deno.test("parseConfig: lines that end with CR alone do not vanish in a first comment", () => {
  assert.match(problem("# mine\rcopies: {days: 3}\r"), /CR alone/);
});
