/** Links of a node in this process. A write to the volume stands for a change from another node. */
import assert from "node:assert/strict";
import { ask, order } from "../../faces/client/control/mod.ts";
import { exists } from "../../os/mod.ts";
import { skipUnless, WASMTIME } from "../../tests/support/skip.ts";
import { liveNode } from "../testing/live_node.ts";
import type { LinkStatus, Review } from "./mod.ts";
import { eventually } from "../../tests/support/slowness.ts";

async function linkedNode() {
  await using stack = new AsyncDisposableStack();
  const user = await Deno.makeTempDir({ prefix: "lux9-links-" });
  stack.defer(() => Deno.remove(user, { recursive: true }));
  const node = stack.use(await liveNode());
  await order(node.client, ["volume", "create", "dotfiles"], "/ctl");
  const ctl = async <T = LinkStatus>(...words: string[]): Promise<T> =>
    JSON.parse(await ask(node.client, words, "/links.ctl"));
  const kept = stack.move();
  return {
    node,
    user,
    ctl,
    add: (name: string, ...terms: string[]) =>
      ctl("add", `${user}/${name}`, `from=/vol/dotfiles/${name}`, ...terms),
    review: (name: string) => ctl<Review>("review", `${user}/${name}`),
    approve: ({ file, token }: Review) => ctl("approve", file, token),
    text: (name: string) => Deno.readTextFileSync(`${user}/${name}`),
    save: (name: string, text: string) => Deno.writeTextFileSync(`${user}/${name}`, text),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

async function untilDespiteErrors(condition: () => boolean | Promise<boolean>): Promise<void> {
  await eventually(() => Promise.resolve().then(condition).catch(() => false), String(condition));
}

Deno.test("links", async (t) => {
  await using linked = await linkedNode();
  const { node, user, ctl, add, review, approve, text, save } = linked;

  await t.step("edits in place and saves by rename reach the volume", async () => {
    save("rc", "one\n");
    save("neighbour", "private\n");
    assert.equal((await add("rc")).state, "synced");
    assert.equal(await node.read("/vol/dotfiles/rc"), "one\n");
    save("rc", "two\n");
    await untilDespiteErrors(async () => await node.read("/vol/dotfiles/rc") === "two\n");
    save("rc.new", "a\nb\nc\nd\ne\n");
    Deno.renameSync(`${user}/rc.new`, `${user}/rc`);
    await untilDespiteErrors(async () => await node.read("/vol/dotfiles/rc") === "a\nb\nc\nd\ne\n");
    assert.deepEqual(await Array.fromAsync(node.client.list("/vol/dotfiles"), ({ name }) => name), ["rc"]);
    assert.match(await node.read("/configuration/running.yaml"), /subscriptions:\n {2}- {volume: dotfiles}/);
  });

  await t.step("a change waits, and an approval holds only for the state that was shown", async () => {
    await node.write("/vol/dotfiles/rc", "a\nb\nc\nd\nshown\n");
    await untilDespiteErrors(async () =>
      /a change waits for lux9 link approve/.test((await node.json("/status.json")).linkTrouble)
    );
    const shown = await review("rc");
    assert.deepEqual(shown.changes[0].diff.slice(-2), ["-e", "+shown"]);
    await node.write("/vol/dotfiles/rc", "a\nb\nc\nd\nunseen\n");
    assert.equal((await approve(shown)).state, "pending");
    assert.equal(text("rc"), "a\nb\nc\nd\ne\n");
    const again = await review("rc");
    await assert.rejects(approve(shown), /has other changes by now/);
    assert.equal((await approve(again)).state, "synced");
    assert.equal(text("rc"), "a\nb\nc\nd\nunseen\n");
  });

  await t.step("a change that is taken back waits no longer", async () => {
    await node.write("/vol/dotfiles/rc", "refused\n");
    await untilDespiteErrors(async () => "linkTrouble" in await node.json("/status.json"));
    await node.write("/vol/dotfiles/rc", text("rc"));
    await untilDespiteErrors(async () => !("linkTrouble" in await node.json("/status.json")));
  });

  await t.step("an edit while a change waits is kept, and does not let the change in", async () => {
    await node.write("/vol/dotfiles/rc", "a\nb\nc\nd\ntheirs\n");
    await review("rc");
    save("rc", "mine\nb\nc\nd\nunseen\n");
    const shown = await review("rc");
    assert.equal(text("rc"), "mine\nb\nc\nd\nunseen\n");
    await approve(shown);
    const all = Array.from(Deno.readDirSync(user), ({ name }) => name.startsWith("rc") ? text(name) : "")
      .join("");
    assert.match(all, /mine/);
    assert.match(all, /theirs/);
  });

  await t.step("a link names an edit that was set aside, until that file is removed", async () => {
    save("profile", "base\n");
    await add("profile");
    await node.write("/vol/dotfiles/profile", "theirs\n");
    await review("profile");
    save("profile", "mine\n");
    const { reason } = await approve(await review("profile"));
    const aside = /profile\.conflict-[-\w]+/.exec(reason ?? "")?.[0];
    assert.equal(aside && text(aside), "mine\n");
    Deno.removeSync(`${user}/${aside}`);
    assert.equal((await add("profile")).reason, undefined);
  });

  await t.step("a link names a conflict between copies of its volume", async () => {
    const lost = "/vol/dotfiles/profile.conflict-01234567-89abcdef";
    await node.write(lost, "mine\n");
    assert.ok((await add("profile")).reason?.includes(lost));
    await node.client.remove(lost);
  });

  await t.step("a linked folder names a conflict inside it", async () => {
    Deno.mkdirSync(`${user}/shell/sub`, { recursive: true });
    save("shell/sub/rc", "base\n");
    assert.equal((await add("shell")).reason, undefined);
    await node.write("/vol/dotfiles/shell/sub/rc", "theirs\n");
    save("shell/sub/rc", "mine\n");
    await untilDespiteErrors(async () => {
      const { reason } = await approve(await review("shell"));
      return /set aside as \/vol\/dotfiles\/shell\/sub\/rc\.conflict-/.test(reason ?? "");
    });
  });

  await t.step("files in the way are in the plan and in history, and others join the folder", async () => {
    await node.client.mkdir("/vol/dotfiles/conf");
    for (const name of ["same", "other", "stowed"]) await node.write(`/vol/dotfiles/conf/${name}`, "theirs");
    Deno.mkdirSync(`${user}/conf`);
    save("conf/same", "theirs");
    save("conf/other", "mine");
    save("conf/own", "own");
    await node.write("/vol/dotfiles/conf/.lux9ignore", "*.lock\n");
    await node.write("/vol/dotfiles/conf/old.lock", "theirs");
    save("conf/old.lock", "ignored");
    Deno.symlinkSync("../neighbour", `${user}/conf/stowed`);
    const plan = await node.plan(`links: [{file: ${user}/conf, from: /vol/dotfiles/conf}]`);
    assert.match(plan.at(-1)!.text, /in the way, .*: \S+conf\/other, \S+conf\/stowed$/);
    const { replaced } = await add("conf");
    assert.equal(replaced?.files, 2);
    assert.equal(text("conf/old.lock"), "ignored");
    assert.equal(await node.read(`${replaced.at}/other`), "mine");
    assert.equal(await node.client.readlink(`${replaced.at}/stowed`), "../neighbour");
    assert.deepEqual(["conf/other", "conf/stowed", "neighbour"].map(text), ["theirs", "theirs", "private\n"]);
    assert.equal(await node.read("/vol/dotfiles/conf/own"), "own");
  });

  await t.step("new files, modes, symlinks, renames and deletions wait", async () => {
    await node.client.mkdir("/vol/dotfiles/conf/plugin", 0o755);
    await node.write("/vol/dotfiles/conf/plugin/new", "code\n");
    await node.client.setattr("/vol/dotfiles/conf/same", { mode: 0o755 });
    await node.client.symlink("/etc/hostname", "/vol/dotfiles/conf/link");
    await node.client.rename("/vol/dotfiles/conf/own", "/vol/dotfiles/conf/moved");
    await node.client.remove("/vol/dotfiles/conf/other");
    const shown = await review("conf");
    const state = () => [
      ...["plugin/new", "link", "moved"].map((name) => exists(`${user}/conf/${name}`)),
      ...["own", "other"].map((name) => !exists(`${user}/conf/${name}`)),
      (Deno.statSync(`${user}/conf/same`).mode! & 0o100) !== 0,
    ];
    assert.deepEqual(state(), Array(6).fill(false));
    const diff = shown.changes.flatMap(({ diff }) => diff).join("\n");
    for (const part of ["+code", "of mode 755", "a symlink to /etc/hostname", "+own", "becomes absent"]) {
      assert.ok(diff.includes(part), `${part} in ${diff}`);
    }
    assert.equal((await approve(shown)).state, "synced");
    assert.deepEqual(state(), Array(6).fill(true));
  });

  await t.step("a trusted link takes changes at once, also those that waited", async () => {
    await node.write("/vol/dotfiles/conf/same", "waited");
    await add("conf", "trusted=on");
    assert.equal(text("conf/same"), "waited");
    await node.write("/vol/dotfiles/conf/same", "at once");
    await untilDespiteErrors(() => text("conf/same") === "at once");
  });

  await t.step("a link that is added again begins anew, so a missing file is no deletion", async () => {
    await ctl("rm", `${user}/conf`);
    Deno.removeSync(`${user}/conf/same`);
    await add("conf");
    assert.equal(text("conf/same"), "at once");
  });

  await t.step("a link waits for its volume, and makes the missing folders", async () => {
    const link = await ctl("add", `${user}/deep/er/file`, "from=/vol/later/file");
    assert.match(link.reason!, /the volume later is not here yet/);
    await order(node.client, ["volume", "create", "later"], "/ctl");
    await untilDespiteErrors(() => exists(`${user}/deep/er`));
  });

  await t.step("a first sync opens a private folder to others only after approval", async () => {
    await node.client.mkdir("/vol/dotfiles/keys", 0o755);
    await node.write("/vol/dotfiles/keys/config", "theirs");
    Deno.mkdirSync(`${user}/keys`, { mode: 0o700 });
    save("keys/secret", "mine");
    Deno.utimeSync(`${user}/keys`, 1, 1);
    const mode = () => Deno.statSync(`${user}/keys`).mode! & 0o777;
    // Another link may be writing its marker meanwhile.
    const unfinished = `${node.home}/links.d/.lux9-0.new`;
    Deno.writeTextFileSync(unfinished, "");
    const { state } = await add("keys");
    Deno.removeSync(unfinished);
    assert.deepEqual([state, mode(), text("keys/config")], ["pending", 0o700, "theirs"]);
    await approve(await review("keys"));
    assert.equal(mode(), 0o755);
  });

  await t.step("mistakes are refused", async () => {
    await assert.rejects(add("absent"), /Neither .* exists/);
    await assert.rejects(add("conf/same"), /overlaps the link/);
    await assert.rejects(
      ctl("add", `${node.home}/a`, "from=/vol/dotfiles/a"),
      /overlaps the node's data directory/,
    );
    await assert.rejects(ctl("add", "/etc/motd"), /must have from/);
    Deno.symlinkSync("neighbour", `${user}/pointer`);
    await assert.rejects(add("pointer"), /is a symlink/);
    assert.throws(() => node.parse("links: [{file: ~/../x}]"), /no empty names/);
  });

  await t.step("a recipe's output follows its inputs, and outlasts a broken recipe", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    await node.write("/data/host", "one\n");
    await node.client.writeFile("/vol/dotfiles/made.fn", "from: /data/host\npipe: head:9\n", 0o600);
    await ctl("add", `${user}/made`, "recipe=/vol/dotfiles/made.fn");
    assert.deepEqual([text("made"), Deno.statSync(`${user}/made`).mode! & 0o777], ["one\n", 0o600]);
    await node.write("/data/host", "two\n");
    await untilDespiteErrors(async () =>
      /made: a change waits/.test((await node.json("/status.json")).linkTrouble)
    );
    await approve(await review("made"));
    await node.write("/vol/dotfiles/made.fn", "from: /data/none\npipe: head:9\n");
    await untilDespiteErrors(async () =>
      /gives no output/.test((await node.json("/status.json")).linkTrouble)
    );
    assert.equal(text("made"), "two\n");
  });
});
