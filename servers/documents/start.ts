import type { Context, FileServer } from "lux9";
import { RefusedTexts } from "../../lib/saves/mod.ts";
import type { BuiltInContext } from "../../sdk/control/mod.ts";
import { documentTree, Drafts, Editor, fileServer, Status } from "./files/mod.ts";
import { settingsOf } from "./settings.ts";
import { Catalog, Documents, Store, Watcher } from "./store/mod.ts";
import { SyncServer } from "./sync/mod.ts";

/** For the refused saves of one user. */
const REFUSED_BYTES_MAX = 64 << 20;

export interface Started {
  readonly server: FileServer;
  /** Stores the last keystrokes. */
  stop(): Promise<void>;
}

/** Puts the parts of one server together. */
export async function start(context: Context & BuiltInContext): Promise<Started> {
  const settings = settingsOf(context.options);
  const store = new Store(await context.tree(), settings.store);
  await store.prepare();
  const catalog = new Catalog(`${context.stateFolder}/catalog.db`, () => watcher.scan());
  const documents = new Documents(store, catalog, settings);
  const refused = new RefusedTexts(`${context.stateFolder}/refused`, {
    shownAt: "refused",
    bytesMax: REFUSED_BYTES_MAX,
    hasReasonFiles: true,
  });
  const status = new Status(
    documents,
    context.setNotice,
    refused,
    new Drafts(`${context.stateFolder}/scratch`),
  );
  const editor = new Editor(documents, settings, status);
  const sync = new SyncServer(documents, () => status.publish());
  const watcher: Watcher = new Watcher(documents, `srv:${context.name}`, () => {
    status.publish();
    context.setTrouble(watcher.failure);
  });
  documents.summarized.subscribe(async (id, before, after) => {
    if (before.isPresent === after.isPresent && (before.digest === after.digest || !after.isPresent)) return;
    const event = !after.isPresent ? "remove" : before.isPresent ? "write" : "create";
    context.reportChange(await documents.names.of(id), event);
  });
  await watcher.start();
  return {
    server: fileServer(documentTree(editor, watcher, sync), editor, sync),
    async stop() {
      await sync.close();
      await documents.close();
      await watcher.stop();
      catalog[Symbol.dispose]();
    },
  };
}
