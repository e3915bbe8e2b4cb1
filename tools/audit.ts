/** `./lux9 task suite audit` checks the pinned npm packages against npm's advisories. Without an answer, it is a named skip. */
import { PROGRAM_ROOT } from "../os/mod.ts";

for (const lock of ["deno.lock", "translators/sdk/script/polyfills.lock"]) {
  const { success, said } = await audit(await Deno.readTextFile(`${PROGRAM_ROOT}/${lock}`));
  const failure = /^Failed to get data from the registry: (.*)/m.exec(said);
  console.log(
    failure ? `SKIP audit of ${lock}: no audit service answers (${failure[1]})` : `${lock}:\n${said}`,
  );
  if (!success) Deno.exitCode = 1;
}

/** `deno audit` reads a project, so this makes one that has only the lock's packages. */
async function audit(lock: string): Promise<{ success: boolean; said: string }> {
  await using stack = new AsyncDisposableStack();
  const cwd = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const imports = Object.fromEntries(
    Object.keys(JSON.parse(lock).specifiers).map((one, i) => [`p${i}`, one]),
  );
  await Deno.writeTextFile(`${cwd}/deno.json`, JSON.stringify({ imports }));
  await Deno.writeTextFile(`${cwd}/deno.lock`, lock);
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    // With this option, Deno exits with 0 if the service fails, and says so only in a line of text.
    args: ["audit", "--ignore-registry-errors"],
    cwd,
    env: { NO_COLOR: "1" },
  }).output();
  return {
    success,
    said: [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("").trimEnd(),
  };
}
