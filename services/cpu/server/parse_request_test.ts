import assert from "node:assert/strict";
import { parseRequest } from "./parse_request.ts";

Deno.test("parseRequest: refuses bad input, and says why", () => {
  const bind = (fields: object) => ({ command: ["x"], binds: [{ path: "/a", target: "/b", ...fields }] });
  const cases: [unknown, RegExp][] = [
    [[], /must be an object/],
    [{ command: "ls" }, /must be a list/],
    [{ command: [] }, /begin with a program/],
    [{ command: ["a\0"] }, /without NUL/],
    [{ command: ["x"], network: true }, /has "network"/],
    [{ command: ["x"], env: { "A=B": "" } }, /no name of a variable/],
    [{ command: ["x"], directory: "here" }, /absolute path/],
    [{ command: ["x"], terminal: { rows: 65536, columns: 1 } }, /up to 65535/],
    [{ command: ["x"], binds: Array(17).fill({}) }, /limit is 16/],
    [bind({ path: "/a/../b" }), /without \. and \.\./],
    [bind({ target: "/b/" }), /absolute path/],
    [bind({ ticket: "1 2" }), /hexadecimal/],
    [bind({ source: "/etc" }), /has "source"/],
  ];
  for (const [request, reason] of cases) assert.throws(() => parseRequest(JSON.stringify(request)), reason);
  assert.throws(() => parseRequest("make test"), /takes JSON/);
  assert.deepEqual(parseRequest(JSON.stringify(bind({ path: "/..a" }))).binds, [
    { path: "/..a", target: "/b", readOnly: false, volume: undefined },
  ]);
});
