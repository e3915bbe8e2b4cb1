/** Work that is under way while the network fails. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { O } from "../../9p/mod.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";
import { Background } from "./background.ts";
import { startSshd } from "./sshd.ts";

const CUT_MS = Number(Deno.env.get("LUX9_CUT_SECONDS") || 45) * 1000;
const PACKAGES = { sshd: "openssh-server", bwrap: "bubblewrap", fusermount3: "fuse3" };
const missing = Object.entries(PACKAGES).find(([program]) => !which(program))?.[1];
/** Numbered lines go through a command, until the file `stop` is there. */
const COUNT = `cd "$0"; i=0; until [ -e stop ]; do echo $((i += 1)); sleep .2; done | "$@"`;

interopTest(
  "ssh, a job, an open file and a sync outlast a bad link",
  missing ? `needs ${missing}` : await networkMissing(),
  async (t) => {
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const { network, nodes: [alpha, beta] } = lab;
    const work = `${network.folder}/work`;
    await Deno.mkdir(work);
    await beta.run("mesh", "allow", "alpha", "--cpu", "--net", "127.0.0.1:22", "--listen", "127.0.0.1:9000");
    await beta.run("mesh", "allow", "alpha", "/data", "--write");
    const start = (...words: string[]) => new Background([...network.on("alpha"), ...words]);
    const lux9 = [alpha.launcher, "--home", alpha.home];
    await using sshd = await startSshd(network.folder, "127.0.0.1:22", network.on("beta"));
    await using forward = start(...lux9, "forward", "2222", "--via", "beta", "127.0.0.1:22");
    await forward.says(/Forwarding/);
    await using reverse = start(...lux9, "forward", "9000", "--via", "beta", "127.0.0.1:2222", "--reverse");
    await reverse.says(/Forwarding/);
    await using ssh = start(
      "sh",
      "-c",
      COUNT,
      work,
      "ssh",
      "-q",
      ...sshd.options,
      "-p",
      "2222",
      "127.0.0.1",
      "cat",
    );
    await using job = start("sh", "-c", COUNT, work, ...lux9, "cpu", "beta", "--", "tee", "-a", "log");
    await Promise.all([ssh.says(/^3$/m), job.says(/^3$/m)]);
    await using here = await alpha.tree();
    await using there = await beta.tree();
    await there.writeFile("/data/appended", "");
    const appended = await here.open("/n/beta/data/appended", O.WRONLY | O.APPEND);

    const step = (name: string, begin: () => Promise<unknown>, end?: () => Promise<void>) =>
      t.step(name, async () => {
        const bytes = randomBytes(4 << 20);
        await here.writeFile(`/data/${name}`, bytes);
        await begin();
        await Promise.all([appended.write(0, new TextEncoder().encode("x")), end?.()]);
        for (const one of [ssh, job]) {
          await one.says(new RegExp(`^${one.text.split("\n").length + 10}$`, "m"));
        }
        await until(
          "the file is synced",
          () => there.readFile(`/data/${name}`).then((copy) => bytes.equals(copy), () => false),
          60_000,
        );
      });

    await step("a cut", () => network.isolate("alpha"), async () => {
      // The length of the outage is the input of this step.
      const over = sleep(CUT_MS);
      // The first is sent before the silence is noticed.
      for (let i = 0; i < 2; i++) {
        await assert.rejects(here.writeFile("/n/beta/data/new", ""), { code: "ENOTCONN" });
      }
      await over;
      await network.heal();
    });
    await step("a new address of the caller", () => network.readdress("alpha"));
    await step("a new address of the other node", () => network.readdress("beta"));
    await step("a loss of 2 %", () => network.lose("alpha", 0.02));

    await t.step("each line has arrived once", async () => {
      await Deno.writeTextFile(`${work}/stop`, "");
      for (const one of [ssh, job]) {
        assert.equal((await one.status).code, 0, one.text);
        const lines = one.text.trimEnd().split("\n");
        assert.deepEqual(lines, lines.map((_, i) => `${i + 1}`));
      }
      assert.equal(await Deno.readTextFile(`${work}/log`), job.text);
      await appended.close();
      assert.equal(await here.readText("/n/beta/data/appended"), "xxxx");
      await assert.rejects(there.stat("/data/new"), { code: "ENOENT" });
    });

    await t.step("the reverse port was never given up", async () => {
      const call = ["ssh", "-q", ...sshd.options, "-p", "9000", "127.0.0.1", "echo back"];
      await using caller = new Background([...network.on("beta"), ...call]);
      await caller.says(/back/);
      assert.doesNotMatch(reverse.text, /listens on .* again/);
    });

    await t.step("a paused or removed node says that the cause is its own", async () => {
      const commands = [
        "cpu alpha -- true",
        "cpu --near /n/alpha/data -- true",
        "forward 0 --via alpha localhost:22",
        "mesh ping alpha",
      ];
      const allSay = async (advice: RegExp) => {
        for (const line of commands) assert.match((await beta.try(...line.split(" "))).err, advice, line);
      };
      await beta.run("mesh", "pause");
      await allSay(/lux9 mesh resume/);
      await beta.run("mesh", "resume");
      await lab.allMeet(60_000);
      await alpha.run("mesh", "revoke", "beta");
      await until("beta knows of its removal", async () => (await beta.status()).state === "removed", 60_000);
      await allSay(/This node is removed from the mesh/);
      assert.match((await beta.try("status")).out, /this node is removed from the mesh/);
    });
  },
);
