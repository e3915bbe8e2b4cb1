import assert from "node:assert/strict";
import { joinedAt, twoMembers } from "../../runtime/testing/members.ts";
import type { LocalSettings } from "../../runtime/mod.ts";
import type { Share } from "./declared_share_step.ts";
import { DeclaredShares } from "./declared_shares.ts";

const VOLUME_ID = "ab".repeat(16);
const NOTES: Share = { volume: "notes", with: ["beta", "guest", "late"] };

/** The node alpha with a volume notes, in a mesh with beta and guest. */
class Sharer {
  readonly kept = twoMembers()[0];
  settings: LocalSettings = { isPaused: false, addresses: {}, copies: {} };
  readonly reports: string[] = [];

  constructor() {
    joinedAt(this.kept, "guest");
  }

  get shared() {
    return [...this.kept.membership.volumes.values()].at(-1);
  }

  get nodes(): string {
    return this.kept.members.filter(({ key }) => this.shared?.with?.has(key)).map(({ name }) => name).join();
  }

  share({ with: nodes, readOnly = false }: Omit<Share, "volume">): void {
    const [changes] = Object.keys(this.settings.copies);
    this.kept.write({
      kind: "share",
      volume: VOLUME_ID,
      name: "notes",
      isReadOnly: readOnly,
      ...nodes && { with: nodes.map((name) => this.kept.named(name).key) },
      ...changes && { changes },
    });
    this.hold();
  }

  hold(): void {
    this.settings = { ...this.settings, copies: { [this.shared!.id]: { name: "notes", contents: "whole" } } };
  }

  async start(entry = NOTES): Promise<DeclaredShares> {
    const shares = this.create();
    await shares.set([entry], "start");
    return shares;
  }

  create(): DeclaredShares {
    return new DeclaredShares({
      mesh: () => this,
      holderOf: (name) => name,
      volumeId: () => Promise.resolve(VOLUME_ID),
      share: (terms) => Promise.resolve(this.share(terms)),
      subscribe: () => Promise.resolve(this.hold()),
      report: (message) => this.reports.push(message),
    });
  }
}

for (const event of ["a restart", "an upgrade"]) {
  const restart = (node: Sharer) => {
    if (event === "an upgrade") node.settings = { ...node.settings, declared: undefined };
    return node.start();
  };

  Deno.test(`DeclaredShares: a withdrawal outlasts ${event} and a newcomer, until an explicit apply`, async () => {
    const node = new Sharer();
    await node.start();
    assert.equal(node.nodes, "beta,guest");
    node.share({ with: ["beta"], readOnly: true });
    const shares = await restart(node);
    assert.match(shares.overruled[0].reason, /with beta, guest, but .* with beta \(read-only\)/);
    joinedAt(node.kept, "late");
    await shares.set([NOTES], "change");
    assert.equal(node.nodes, "beta,late");
    assert.ok(node.shared!.isReadOnly);

    await shares.set([NOTES], "explicit");
    assert.equal(node.nodes, "beta,guest,late");
    assert.deepEqual(shares.overruled, []);
    node.share({ with: ["beta"] });
    await shares.retry();
    assert.equal(node.nodes, "beta");
  });

  Deno.test(`DeclaredShares: an unshare outlasts ${event}, until the entry is edited`, async () => {
    const node = new Sharer();
    await node.start();
    node.kept.write({ kind: "unshare", share: node.shared!.id });
    assert.match((await restart(node)).overruled[0].reason, /unshared/);
    assert.equal(node.shared, undefined);
    await node.start({ volume: "notes", with: ["guest"] });
    assert.equal(node.nodes, "guest");
    assert.equal(node.reports.at(-1), "lux9.yaml shares notes with guest");
  });
}

Deno.test("DeclaredShares: a home that has forgotten its share takes it up again, unless it had unsubscribed", async () => {
  const node = new Sharer();
  const blank = node.settings;
  await node.start();
  node.settings = blank;
  await node.start();
  assert.deepEqual(Object.keys(node.settings.copies), [...node.kept.membership.volumes.keys()]);
  node.kept.write({ kind: "copy", share: node.shared!.id, isHeld: false });
  node.settings = blank;
  assert.match((await node.start()).overruled[0].reason, /unsubscribed/);
  assert.deepEqual(node.settings.copies, {});
});

for (const kind of ["share", "unshare"] as const) {
  Deno.test(`DeclaredShares: an admin's ${kind} outlasts a newcomer that was added during a partition`, async () => {
    const node = new Sharer();
    const shares = await node.start();
    const admin = joinedAt(node.kept, "other", "admin");
    const { id, volume, name } = node.shared!;
    admin.write(
      kind === "unshare"
        ? { kind, share: id }
        : { kind, changes: id, volume, name, with: [admin.named("beta").key], isReadOnly: true },
    );
    joinedAt(node.kept, "late");
    await shares.retry();
    for (const message of admin.tell()) node.kept.receive(message);
    assert.equal(node.nodes, "beta,guest,late");

    const restarted = await node.start();
    assert.equal(node.nodes, kind === "share" ? "beta,late" : "");
    assert.equal(node.shared?.isReadOnly, kind === "share" ? true : undefined);
    assert.match(restarted.overruled[0].reason, /a later command/);
    if (kind === "unshare") return;
    node.share({ with: ["beta", "guest"] });
    await restarted.retry();
    assert.equal(node.nodes, "beta,guest");
  });
}

for (const occasion of ["explicit", "change", "start"] as const) {
  Deno.test(`DeclaredShares: a removed entry ends its share (${occasion}), and shares again when it is put back`, async () => {
    const node = new Sharer();
    const shares = await node.start();
    const { id } = node.shared!;
    await (occasion === "start" ? node.create() : shares).set([], occasion);
    assert.equal(node.shared, undefined);
    await node.start();
    assert.deepEqual([node.shared!.id, node.nodes], [id, "beta,guest"]);
  });
}

Deno.test("DeclaredShares: a share outlasts a stop, an entry that a command removed, and one that 0.6.0 removed", async () => {
  const node = new Sharer();
  let shares = await node.start();
  shares.close();
  await shares.retry();
  await node.create().retry();
  assert.ok(node.shared);

  shares = await node.start();
  shares.release("notes");
  await shares.set([], "change");
  await node.create().set([], "start");
  assert.ok(node.shared);

  node.settings = { ...node.settings, declared: [{ volume: "notes", terms: "beta", awaited: [] }] };
  await node.create().set([], "start");
  assert.ok(node.shared);
});

Deno.test("DeclaredShares: a guest stays until an edit removes its name, and no entry adds it", async () => {
  const node = new Sharer();
  const shares = await node.start({ volume: "notes", with: ["beta"] });
  joinedAt(node.kept, "aunt", "relay", { share: node.shared!.id, mayWrite: false });
  async function edit(...names: string[]): Promise<string> {
    await shares.set([{ volume: "notes", with: names }], "explicit");
    return node.nodes.split(",").sort().join();
  }
  assert.equal(await edit("beta", "guest"), "aunt,beta,guest");
  assert.equal(await edit("beta", "aunt"), "aunt,beta");
  assert.deepEqual(shares.waiting, []);
  assert.equal(await edit("beta"), "beta");
  assert.equal(await edit("beta", "aunt"), "beta");
  assert.match(shares.waiting[0].reason, /aunt is a guest, whom lux9.yaml cannot add/);
});
