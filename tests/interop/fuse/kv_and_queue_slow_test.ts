/** The servers kv and queue in their own processes, used through a mount by ordinary programs. */
import assert from "node:assert/strict";
import { O, Tree } from "../../../9p/mod.ts";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";
import { eventually } from "../../support/slowness.ts";

interopTest("fuse: kv and queue", rigMissing("bash", "dash"), async (t) => {
  await using rig = await Rig.start();
  for (const name of ["kv", "queue"]) await rig.lux9("server", "add", name, "--at", `/${name}`);
  await using mount = await rig.mount();
  await using tree = await Tree.dial(rig.address);
  const run = (script: string) => sh(`cd "$1"; ${script}`, mount.directory, rig.folder);
  const json = async (path: string) => JSON.parse(await tree.readText(path));
  const queueIs = (field: string, count: number) =>
    eventually(async () => (await json("/queue/q/status.json"))[field] === count, `${field} is ${count}`);
  async function kill(name: string): Promise<void> {
    const { pid } = await json(`/proc/${name}/status.json`);
    Deno.kill(pid, "SIGKILL");
    await eventually(async () => {
      const now = await json(`/proc/${name}/status.json`);
      return now.state === "running" && now.pid !== pid;
    }, `${name} is back`);
  }

  await t.step("grep -r, cp -a and tar neither wait nor consume", async () => {
    await run(`mkdir queue/q queue/empty kv/tx/t; echo job >queue/q/send; echo value >kv/keys/a`);
    assert.equal(
      await run(
        `grep -r -e job -e value kv queue; cp -a kv queue "$2"; tar cf "$2/tar" kv queue; rm -r kv/tx/t`,
      ),
      "kv/keys/a:value",
    );
    assert.equal(await run("cat queue/q/drain"), "job");
  });

  await t.step("a shell loop that is killed loses only its place", async () => {
    for (const shell of ["bash", "dash"]) {
      await tree.writeFile("/queue/q/send", "a\nb\n");
      await run("printf c >queue/q/send; echo d >queue/q/send");
      const loop = `while read -r job; do echo $job; [ $job != c ] || kill -9 $$; done <queue/q/receive`;
      assert.equal(await run(`${shell} -c '${loop}' || true`), "a\nb\nc");
      await queueIs("held", 0);
      assert.equal(await run("cat queue/q/drain"), "c\nd");
    }
  });

  await t.step("a waiting cat can be killed, and a large file is not split into messages", async () => {
    const pid = await run("cat queue/q/next >/dev/null 2>&1 & echo $!");
    await queueIs("waiting", 1);
    Deno.kill(Number(pid), "SIGKILL");
    await queueIs("waiting", 0);
    await run(
      `seq 99999 >"$2/large"; if cp "$2/large" queue/q/send; then exit 1; fi; echo one >queue/q/send`,
    );
    assert.equal(await run("cat queue/q/drain"), "one");
  });

  await t.step("programs edit keys, and a reader keeps the value that it opened", async () => {
    const script = `cd kv/keys; echo more >>a; sed -i s/value/new/ a; cat a
      cp -p "$2/large" b; exec 3<b; echo short >b; cat b; cmp - "$2/large" <&3`;
    assert.equal(await run(script), "new\nmore\nshort");
    await assert.rejects(run("seq 999999 >kv/keys/b"), /File too large/);
    assert.equal(await tree.readText("/kv/keys/b"), "short\n");
  });

  await t.step("parallel shell transactions lose no update", async () => {
    const script = `echo 0 >kv/keys/n
      for worker in 1 2 3; do
        t=kv/tx/$worker
        for i in 1 2 3; do
          until mkdir $t; n=$(cat $t/keys/n); echo $((n + 1)) >$t/keys/n; echo commit >$t/ctl; do :; done
        done &
      done; wait; cat kv/keys/n`;
    assert.equal(await run(script), "9");
  });

  await t.step("a swap keeps half-written values, held messages and waiting reads", async () => {
    const bytes = (text: string) => new TextEncoder().encode(text);
    const drafts = [await tree.openOrCreate("/kv/keys/a"), await tree.openOrCreate("/kv/keys/new")];
    for (const draft of drafts) await draft.write(0, bytes("1"));
    await tree.writeFile("/queue/q/send", "held\n");
    await using holder = await tree.open("/queue/q/next");
    await holder.readBytes(0, 2);
    const waiting = run("cat queue/q/next");
    await queueIs("waiting", 1);
    for (const name of ["kv", "queue"]) await rig.lux9("server", "swap", name, "--probation", "0s");
    for (const draft of drafts) {
      await draft.write(1, bytes("2"));
      await draft.close();
    }
    assert.equal(await run("cat kv/keys/a kv/keys/new; echo later >queue/q/send"), "1212");
    assert.equal(await waiting, "later");
    assert.deepEqual(
      [await holder.readBytes(2, 9), await holder.readBytes(5, 9)],
      [bytes("ld\n"), bytes("")],
    );
  });

  await t.step("kill -9 loses nothing that was acknowledged, and leaves no half value", async () => {
    const text = new TextEncoder().encode("text");
    await run("mkdir kv/tx/t; echo kept >kv/tx/t/keys/c");
    const draft = await tree.open("/kv/keys/n", O.WRONLY | O.TRUNC);
    await using sender = await tree.open("/queue/q/send", O.WRONLY);
    await using reader = await tree.open("/queue/q/receive");
    for (const file of [draft, sender]) await file.write(0, text);
    await reader.readBytes(0, 100);
    await Promise.all([kill("kv"), kill("queue")]);
    await assert.rejects(draft.close(), { code: "EIO" });
    await assert.rejects(reader.readBytes(2, 100), { code: "EIO" });
    await sender.write(4, text);
    assert.equal(
      await run("echo commit >kv/tx/t/ctl; cat kv/keys/n kv/keys/c queue/q/drain"),
      "9\nkept\ntext\ntext",
    );
  });
});
