/** Five deployed hosts get five troubles, one at a time. The admin sees each come and go, in the command and in the page. */
import assert from "node:assert/strict";
import { which } from "../interop/command.ts";
import { browserTest, FOLDER } from "../page/tours.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { scriptShell } from "./script_shell.ts";

const NAME = "the admin sees the troubles of five deployed hosts";
const NEEDS = [
  MOUNTS,
  ...["sshd", "ssh", "ip", "nft", "nsenter"].map((program) => ({
    reason: `needs ${program}`,
    isThere: () => !!which(program),
  })),
];
const MINUTE_MS = 60_000;
const LOGINS = { pi: "ann@pi", nas: "bob@nas", vps: "cat@vps", box: "dan@box", cam: "fay@cam" };

/** Scripts for the host. */
const TROUBLES: { name: string; host: keyof typeof LOGINS; cause: string; shown: RegExp; repair: string }[] =
  [
    {
      name: "a lost folder",
      host: "pi",
      cause: "mv photos moved",
      shown: /folder \S+photos: missing/,
      repair: "mv moved photos",
    },
    {
      name: "a failing vault",
      host: "nas",
      cause: "chmod -R a-w usb/vault; echo later | lux9 put - /data/later",
      shown: /vault data in \S+usb\/vault: failing/,
      repair: "chmod -R u+w usb/vault",
    },
    {
      name: "a full disk",
      host: "vps",
      cause: "cat /dev/zero > .local/share/lux9/filler || :",
      shown: /The disk of this node is full/,
      repair: "rm .local/share/lux9/filler",
    },
    {
      name: "a crashed server",
      host: "box",
      cause: 'echo "servers: {broken: {exec: [/bin/false]}}" > broken.yaml; lux9 apply broken.yaml || :',
      shown: /The server broken keeps crashing/,
      repair: "lux9 server rm broken",
    },
    {
      name: "a dead voter",
      host: "cam",
      cause: "kill -9 $(cat .local/share/lux9/lock)",
      shown: /This voter is away/,
      repair: "lux9 up --detach",
    },
  ];

if (NEEDS.every((need) => skipUnless(NAME, need))) {
  browserTest(NAME, (t) => inFolder((folder) => checkFleet(t, folder)));
}

async function checkFleet(t: Deno.TestContext, folder: string): Promise<void> {
  await using hosts = scriptShell("hosts.sh", folder, LOGINS.cam);
  await using stack = new AsyncDisposableStack();
  async function run(script: string): Promise<string> {
    const { exit, printed } = await hosts.run(script);
    assert.equal(exit, 0, `${script}\n${printed}`);
    return printed;
  }
  const on = (host: keyof typeof LOGINS, script: string) =>
    run(`ssh ${LOGINS[host]} 'set -e; PATH=~/.local/bin:$PATH; ${script}'`);
  let lastPrinted = "";
  async function check(): ReturnType<typeof hosts.run> {
    const result = await hosts.run("lux9 mesh status --check");
    lastPrinted = result.printed;
    return result;
  }

  Deno.writeTextFileSync(
    `${folder}/fleet.yaml`,
    JSON.stringify({ hosts: Object.values(LOGINS).map((host) => ({ host })) }),
  );
  await run(`disk() {
      mkdir -p $2; chown -R --reference=\${2%%/*} \${2%%/*}
      nsenter -t "$(ip netns pids $1 | head -1)" -m mount -t tmpfs -o size=64m,mode=700,uid=$(stat -c %u $2) disk "$PWD/$2"
    }
    disk pi ann/usb; disk nas bob/usb; disk vps cat/.local/share/lux9
    lux9 up --detach; lux9 mesh init lab --name admin`);
  await run("lux9 deploy fleet.yaml");
  await run("lux9 mesh voters add pi nas cam; lux9 mesh voters remove admin");
  await on(
    "pi",
    "mkdir photos; echo a > photos/a; lux9 folder add ./photos /data/photos; lux9 vault add data ~/usb/vault",
  );
  await on("nas", "echo a | lux9 put - /data/a; lux9 vault add data ~/usb/vault");
  await until(
    "the fleet is healthy",
    async () => (await check()).printed.match(/ ok /g)?.length === 6,
    MINUTE_MS,
  );
  console.log((await check()).printed);

  const chromium = `${folder}/chromium`;
  Deno.writeTextFileSync(
    chromium,
    `#!/bin/sh\nexec ${which("nsenter")} -t ${hosts.pid} -n ${which("chromium")} "$@"\n`,
    { mode: 0o755 },
  );
  const { openMeshView } = await import(new URL("fleet.ts", FOLDER).href);
  const cardOf = await openMeshView(
    stack,
    chromium,
    /http:\S+/.exec(await run("lux9 open --print 2> /dev/null"))![0],
  );

  /** Runs the script, and says how long the command and the page take to agree with it. */
  async function after(
    host: keyof typeof LOGINS,
    script: string,
    isInCommand: () => Promise<boolean>,
    inPage: RegExp,
  ): Promise<string> {
    const beganMs = performance.now();
    await on(host, script);
    const secondsUntil = async (what: string, holds: () => Promise<boolean>) => {
      await until(() => `${what}\n${lastPrinted}`, holds, MINUTE_MS);
      return Math.round((performance.now() - beganMs) / 1000);
    };
    const [command, page] = await Promise.all([
      secondsUntil(`the command follows ${script}`, isInCommand),
      secondsUntil(`the page has ${inPage}`, async () => inPage.test(await cardOf(host))),
    ]);
    return `${command} s in the command, and ${page} s in the page`;
  }

  for (const { name, host, cause, shown, repair } of TROUBLES) {
    await t.step(name, async () => {
      let failing: string[] = [];
      const came = await after(host, cause, async () => {
        const { exit, printed } = await check();
        failing = printed.match(/^! .*/gm) ?? [];
        return exit === 1 && failing.some((line) => line.startsWith(`! ${host} `) && shown.test(line));
      }, shown);
      console.log(`${failing.join("\n")}\nShown after ${came}`);
      assert.equal(failing.length, 1);
      const isWell = async () => {
        const { exit, printed } = await check();
        return exit === 0 && new RegExp(`^ {2}${host} +ok `, "m").test(printed);
      };
      console.log(`Gone after ${await after(host, repair, isWell, /no problems/)}`);
    });
  }
}
