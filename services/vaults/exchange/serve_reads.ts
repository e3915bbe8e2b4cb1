import { Serial } from "../../../lib/async/serial.ts";
import { NineError } from "../../../os/mod.ts";
import { packMessage, unpackMessage } from "../../../state/sync/mod.ts";
import { identityOf } from "../format/mod.ts";
import { claimOf, type Damage, type Head, mayReadFrom, refsOf } from "../head/mod.ts";
import { Conversation, type Replica } from "./conversation.ts";
import { repliesTo } from "./uploads.ts";
import { Catalog, findHead, type LockedStore, Objects, StoredChunks } from "../objects/mod.ts";

export interface ReadJob {
  readonly secrets: readonly Uint8Array[];
  readonly work: string;
}

/** The node's present knowledge. */
export interface Known {
  /** The last head that it trusted. */
  readonly seen: Head | undefined;
  /** For a shared volume, the members that may change it. */
  readonly writers: readonly string[] | undefined;
  /** The replica's name in claims. */
  readonly self: string;
}

export interface ReadHost {
  readonly store: LockedStore;
  readonly replica: Replica;
  known(): Promise<Known>;
  /** Reports objects that the vault's present head needs. */
  onDamage?(damage: Damage): Promise<void>;
  /** Takes the answer to the last question, and waits for the next: which of these chunks may the replica evict? */
  nextQuestion(answer?: readonly boolean[] | string): Promise<readonly Uint8Array[] | undefined>;
}

/** Answers a replica's requests for absent chunks, and the node's questions, until either ends. It needs no lock. */
export async function serveReads(job: ReadJob, host: ReadHost): Promise<void> {
  const { seen: first } = await host.known();
  using catalog = await Catalog.load(new Objects(host.store, job.work), first?.catalog ?? []);
  const chunks = new StoredChunks(catalog, () => first?.archive?.chunkKey);
  const identities = job.secrets.map(identityOf);
  const turn = new Serial();
  const reported = new Set<string>();
  using talk = await Conversation.begin(host.replica, { do: "fetch", isVault: true });
  await Promise.race([answerReplica(), answerNode()]);

  /** Moves to the vault's present head, and returns it. If that cannot be trusted, to the last one that could. */
  async function refresh(): Promise<Head | undefined> {
    const { seen, writers } = await host.known();
    // A commit may remove a head between its listing and its reading.
    const { head, by } = (await findHead(host.store, identities)).opened ??
      (await findHead(host.store, identities)).opened ?? {};
    const isTrusted = head && mayReadFrom({ head, by: by! }, { seen, writers });
    const met = unreported();
    catalog.objects.damage.clear();
    await catalog.follow((isTrusted ? head : seen)?.catalog ?? []);
    if (isTrusted && met.size > 0) await report(met, head);
    return isTrusted ? head : undefined;
  }

  function unreported(): Damage {
    return new Map(catalog.objects.damage.entries().filter(([name]) => !reported.has(name)));
  }

  /** An object that the present head does not need may have been deleted on purpose. */
  async function report(met: Damage, head: Head): Promise<void> {
    const needed = [...refsOf(head), ...catalog.packs].filter(({ name }) => met.has(name));
    for (const { name } of needed) reported.add(name);
    if (needed.length > 0) await host.onDamage?.(new Map(needed.map(({ name }) => [name, met.get(name)!])));
  }

  async function answerReplica(): Promise<void> {
    for (let bytes = await talk.receive(); bytes !== undefined; bytes = await talk.receive()) {
      const want = unpackMessage(bytes);
      if (want.kind !== "want") {
        throw new NineError("EIO", `The volume sent ${want.kind} instead of a request`);
      }
      let refreshed: Promise<unknown> | undefined;
      const read = async (id: Uint8Array) =>
        await chunks.read(id) ?? (await (refreshed ??= turn.run(refresh)), await chunks.read(id));
      for await (const reply of repliesTo(want.ids, read)) await talk.send(packMessage(reply));
      // A read also succeeds from a changed pack, or from a second one.
      if (unreported().size > 0) await turn.run(refresh);
    }
  }

  async function answerNode(): Promise<void> {
    for (let ids = await host.nextQuestion(); ids !== undefined;) {
      ids = await host.nextQuestion(await turn.run(() => claimed(ids!)));
    }
  }

  async function claimed(ids: readonly Uint8Array[]): Promise<boolean[] | string> {
    const damaged = [...catalog.objects.damage.keys()];
    const head = await refresh();
    const claim = claimOf(head, (await host.known()).self);
    if (claim === undefined || claim.isStale) return "its present state does not record this node's claim";
    const unsafe = new Set([...claim.released, ...head!.damaged ?? [], ...damaged]);
    return ids.map((id) => catalog.placesOf(id).some(({ pack }) => !unsafe.has(pack.name)));
  }
}
