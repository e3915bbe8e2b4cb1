import assert from "node:assert/strict";
import { withOwnAdvice } from "./diagnostics.ts";
import { ProjectPackages } from "./project_packages.ts";

Deno.test("diagnostics: the advice for a version that is too new names no flag of Deno", async () => {
  const printed = `error: Could not find npm package 'one' matching '1.0.1'.
hint: This version is blocked by the minimum dependency age policy. To use this version now, pass the --minimum-dependency-age flag.
docs: https://docs.deno.com/go/minimum-dependency-age
`;
  const advised = withOwnAdvice(printed, await ProjectPackages.of("/"));
  assert.doesNotMatch(advised, /--minimum/);
  assert.match(advised, /^error: .*\nThe version is too new.*Import an older one.*\n$/);
});
