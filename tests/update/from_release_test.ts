/** Each release with updates publishes today's bundle, updates itself to it, and finds it again at its next start. Under the keeper of 16372cea, a later crash loop goes back. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { bundleModules } from "../../cli/bundler/mod.ts";
import { VERSION } from "../../cli/version.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { mustRun, run, which } from "../interop/command.ts";
import {
  BUCKET_RELEASE,
  GUEST_RELEASE,
  launchCommandOf,
  PREPARE_RELEASE,
  releaseMissing,
  THIN_RELEASE,
  unpackRelease,
  VAULT_RELEASE,
} from "../released/program.ts";
import { inFolder } from "../support/lux9_command.ts";
import { statusWhen } from "./updates.ts";

const timeoutMs = 400_000;
const UNSHARE = ["--map-root-user", "--net", "--mount", "sh", "-ec"];

async function whyNot(release: string): Promise<string | undefined> {
  if (!which("npm")) return "needs npm";
  if (Deno.uid() !== 0 || !which("unshare") || (await run("unshare", [...UNSHARE, "true"])).code !== 0) {
    return "needs root and namespaces, to hide /bin/sh";
  }
  return await releaseMissing(release);
}

const VERSIONS = [
  [VAULT_RELEASE, "0.1.0"],
  [BUCKET_RELEASE, "0.2.0"],
  [GUEST_RELEASE, "0.3.0"],
  [THIN_RELEASE, "0.4.0"],
  [PREPARE_RELEASE, "0.5.0"],
];

for (const [release, version] of VERSIONS) {
  Deno.test(`${release} updates itself to today's bundle`, (t) => checkUpdate(t, release, version));
}

async function checkUpdate(t: Deno.TestContext, release: string, oldVersion: string): Promise<void> {
  const missing = await whyNot(release);
  if (missing) return console.log(`SKIP ${t.name}: ${missing}`);
  await inFolder(async (folder) => {
    const old = await unpackRelease(release, folder);
    const programOf = await launchCommandOf(release, old);
    const bundle = (await mustRun(LAUNCHER, ["task", "bundle", folder], { timeoutMs })).trim();
    await mustRun("tar", ["-xzf", bundle, "-C", folder], { timeoutMs });
    let published = bundle;
    let newVersion: string = VERSION;
    // An update needs a greater version, which this tree lacks until its number is raised.
    if (newVersion === oldVersion) {
      published = `${folder}/lux9`;
      newVersion = "90.0.0";
      Deno.writeTextFileSync(`${published}/cli/version.ts`, `export const VERSION = "${newVersion}";\n`);
      await bundleModules(published);
    }

    for (const hasShell of [true, false]) {
      await t.step(hasShell ? "with a shell" : "without a shell", async () => {
        const home = `${folder}/home-${hasShell}`;
        const lux9 = (...words: string[]) => mustRun(old, ["--home", home, ...words], { timeoutMs });
        const runs = (wanted: string) =>
          statusWhen(home, `${wanted} runs`, ({ version }) => version === wanted, timeoutMs);
        function start() {
          const { command, args, env } = programOf(dirname(old), hasShell);
          const script = `${hasShell ? "" : "mount -t tmpfs none /bin; "}exec "$@"`;
          return new Deno.Command("unshare", {
            args: [...UNSHARE, script, "sh", command, ...args, "up", "--home", home],
            env,
            stdin: "null",
          }).spawn();
        }
        Deno.mkdirSync(home);
        Deno.writeTextFileSync(
          `${home}/lux9.yaml`,
          "update: {channel: manual, soakSeconds: 2, timeoutSeconds: 300}\n",
        );
        {
          await using _node = start();
          await runs(oldVersion);
          await lux9("put", old, "/data/file");
          await lux9("release", "init", "--root-key", `${home}.key`);
          await lux9("release", "publish", published);
          await lux9("update", "roll", newVersion, "--wait");
          await runs(newVersion);
        }
        await using nodes = new AsyncDisposableStack();
        let keeper = nodes.use(start());
        await runs(newVersion);
        const { pid } = JSON.parse(await lux9("cat", "/status.json"));
        // Only the launcher starts the bundled modules.
        assert.equal(Deno.readTextFileSync(`/proc/${pid}/cmdline`).includes("/dist/cli/main.ts"), hasShell);
        assert.equal(await lux9("cat", "/data/file"), Deno.readTextFileSync(old));
        const [sum] = (await mustRun("sha256sum", [old])).split(" ");
        assert.ok((await lux9("cat", "/x/sha256/data/file")).startsWith(sum));
        if (!hasShell || release !== VAULT_RELEASE) return;

        assert.match(await lux9("status"), new RegExp(`install ${newVersion} by hand`));
        Deno.writeTextFileSync(`${folder}/lux9/cli/version.ts`, 'export const VERSION = "91.0.0";\n');
        await lux9("release", "publish", `${folder}/lux9`);
        await lux9("update", "roll", "91.0.0", "--wait");
        await lux9("serve", folder, "/later");
        // The old keeper does not count the start of the trial, and exits with its node.
        for (let crashes = 0; crashes < 4; crashes++) {
          await runs("91.0.0");
          Deno.kill(JSON.parse(await lux9("cat", "/status.json")).pid, "SIGKILL");
          await keeper.status;
          keeper = nodes.use(start());
        }
        assert.equal((await keeper.status).code, 1);
        nodes.use(start());
        await runs(newVersion);
        await lux9("ls", "/later");
      });
    }
  });
}
