import assert from "node:assert/strict";
import { SetupForm } from "../../faces/setup/mod.ts";
import { commandOf } from "./form_text.ts";

/** The arguments that a shell passes to lux9. */
function argumentsOf(form: SetupForm): string[] {
  const script = `lux9() { printf '%s\\n' "$@"; }; ${commandOf(SetupForm.parse(form), "/my home")}`;
  const { stdout } = new Deno.Command("sh", { args: ["-c", script], env: { HOME: "/home/ada" } })
    .outputSync();
  return new TextDecoder().decode(stdout).trimEnd().split("\n");
}

Deno.test("commandOf: a shell reads every name back, and expands only a leading tilde", () => {
  for (const name of ["My Files", "Ada's", "$(echo x) `echo y` $HOME", 'a\\b "c"; *', "~", "-n", "Bücher"]) {
    assert.deepEqual(
      argumentsOf({ kind: "backup", source: `~/${name}`, vault: `/${name}`, exclude: [name] }),
      ["vault", "add", `/home/ada/${name}`, `/${name}`, `--exclude=${name}`, "--home", "/my home"],
    );
  }
});

Deno.test("commandOf: keys stay out of the command", () => {
  assert.equal(
    commandOf({
      kind: "backup",
      source: "data",
      vault: "s3://b/p",
      keyId: "i",
      keySecret: "s",
      paperKey: "k",
    }),
    "lux9 vault add data s3://b/p --key -",
  );
});

Deno.test("SetupForm: refuses flags, relative paths, line breaks and other options", () => {
  for (
    const bad of [
      { source: "--in-place" },
      { source: "a/b" },
      { source: "/a\nb" },
      { with: [] },
      { owner: "b" },
    ]
  ) {
    assert.ok(!SetupForm.safeParse({ kind: "share", source: "/a", ...bad }).success, JSON.stringify(bad));
  }
});
