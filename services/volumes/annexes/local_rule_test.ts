import assert from "node:assert/strict";
import { localRule } from "./local_rule.ts";

Deno.test("localRule: globs as in .gitignore match folders and all below them", async () => {
  const rule =
    (await localRule(["node_modules/", "/target", "./out", "*.egg-info", "doc/**/html", "!/keep/*"]))!;
  const local = [
    "/node_modules",
    "/a/node_modules/b",
    "/target/debug",
    "/out",
    "/a/x.egg-info",
    "/doc/a/b/html",
  ];
  const shared = ["/", "/a", "/a/target", "/node_modules2", "/a/doc/html", "/keep/node_modules"];
  assert.deepEqual([...local, ...shared].filter(rule), local);
});
