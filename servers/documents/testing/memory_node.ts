import * as Automerge from "@automerge/automerge";
import { connect, type Tree } from "lux9";
import { mem } from "../../mem/mod.ts";
import { restoreVersion, saveFile } from "../files/saves.ts";
import { editableText, versionTimes } from "../merge/mod.ts";
import { settingsOf } from "../settings.ts";
import { Catalog, Documents, Store } from "../store/mod.ts";

// deno-lint-ignore no-explicit-any -- Plain JSON, or an Automerge document.
type Loose = any;

const SETTINGS = settingsOf({ store: "/store", stepSec: 600 });

/** The documents of one node, with a store in memory. It gets another node's chunks only when a test says so. */
export class MemoryNode implements AsyncDisposable {
  private constructor(readonly tree: Tree, readonly documents: Documents) {}

  static async start(): Promise<MemoryNode> {
    const tree = await connect(mem({ uid: "owner", gid: "owner" }) as never);
    const store = new Store(tree, SETTINGS.store);
    await store.prepare();
    return new MemoryNode(tree, new Documents(store, new Catalog(":memory:", () => {}), SETTINGS));
  }

  /** As `edit/NAME.json`. */
  async read(id: string): Promise<Loose> {
    const { heads, contents, conflicts } = await this.documents.view(id);
    return JSON.parse(editableText(id, heads, contents, conflicts));
  }

  async save(id: string, file: Loose): Promise<void> {
    await saveFile(this.documents, id, JSON.parse(JSON.stringify(file)), "ada", SETTINGS);
  }

  async update(id: string, edit: (file: Loose) => unknown): Promise<void> {
    const file = await this.read(id);
    edit(file);
    await this.save(id, file);
  }

  async versions(id: string): Promise<string[]> {
    const times = await this.documents.use(
      id,
      "history",
      (one) => one.read((doc) => versionTimes(doc, Date.now())),
    );
    return times.map((ms) => new Date(ms).toISOString());
  }

  restore(id: string, time: string): Promise<void> {
    return restoreVersion(this.documents, id, time, SETTINGS);
  }

  /** Exchanges sync messages with an application until both have all changes, and returns its document. */
  async sync(id: string, doc: Loose = Automerge.init()): Promise<Loose> {
    const client = { reconnect() {} };
    await this.documents.use(id, "receive", async (document) => {
      for (let state = Automerge.initSyncState();;) {
        let message;
        [state, message] = Automerge.generateSyncMessage(doc, state);
        if (message) {
          const { heads, changes } = Automerge.decodeSyncMessage(message);
          const changeBytes = changes.reduce((sum, { length }) => sum + length, 0);
          await document.receive(client, { message, heads, changeBytes }, false);
          await document.flush();
        }
        const answer = await document.messageFor(client, false);
        if (!message && !answer) return document.forget(client);
        if (answer) [doc, state] = Automerge.receiveSyncMessage(doc, state, answer);
      }
    });
    return doc;
  }

  /** Copies the chunks that this node lacks, and returns their number. */
  async takeFrom(other: MemoryNode, id: string): Promise<number> {
    const { store } = this.documents;
    const hashOf = (name: string) => name.split("-")[1];
    const own = new Set((await store.chunksOf(id)).map(hashOf));
    const missing = (await other.documents.store.chunksOf(id)).filter((name) => !own.has(hashOf(name)));
    for (const name of missing) {
      const bytes = await other.documents.store.readChunk(id, name);
      if (bytes) await store.addChunk(id, bytes);
    }
    this.documents.noteStoreChange(id);
    return missing.length;
  }

  /** As after a restart. */
  async unload(): Promise<void> {
    await this.documents.close();
    for (const { stored } of this.documents.loaded.values()) stored.unload();
    this.documents.loaded.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.unload();
    this.documents.catalog[Symbol.dispose]();
    await this.tree[Symbol.asyncDispose]();
  }
}
