import assert from "node:assert/strict";
import { processUser } from "../../node/users/mod.ts";
import { dataFolder } from "../../node/users/mod.ts";
import { temporaryFolder } from "./machine_paths.ts";
import { homeOf } from "./home.ts";

/** With these variables and no others of their names. */
function withEnv<T>(values: Record<string, string>, act: () => T): T {
  const names = ["HOME", "XDG_DATA_HOME", "TMPDIR"];
  const kept = names.map((name) => Deno.env.get(name));
  for (const name of names) {
    if (values[name] === undefined) Deno.env.delete(name);
    else Deno.env.set(name, values[name]);
  }
  try {
    return act();
  } finally {
    names.forEach((name, i) => kept[i] === undefined ? Deno.env.delete(name) : Deno.env.set(name, kept[i]));
  }
}

Deno.test("homeOf: relative paths in the environment are ignored, and the system knows the user's home", () => {
  const { home } = processUser();
  for (
    const [env, expected] of [
      [{ HOME: "/h", XDG_DATA_HOME: "/d" }, "/d/lux9"],
      [{ HOME: "/h", XDG_DATA_HOME: "d" }, "/h/.local/share/lux9"],
      [{ HOME: "/h", XDG_DATA_HOME: "" }, "/h/.local/share/lux9"],
      [{ HOME: "h" }, `${home}/.local/share/lux9`],
      [{}, `${home}/.local/share/lux9`],
    ] as const
  ) {
    assert.equal(withEnv(env, () => homeOf(undefined)), expected, JSON.stringify(env));
  }
  assert.equal(withEnv({ XDG_DATA_HOME: "d", HOME: "/h" }, dataFolder), "/h/.local/share");
});

Deno.test("temporaryFolder: TMPDIR where it is a folder, as an absolute path", () => {
  assert.equal(withEnv({}, temporaryFolder), "/tmp");
  assert.equal(withEnv({ TMPDIR: "/nowhere/at/all" }, temporaryFolder), "/tmp");
  assert.equal(withEnv({ TMPDIR: "." }, temporaryFolder), Deno.cwd());
});
