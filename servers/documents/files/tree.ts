/** The server's files. docs/reference/documents.md describes them. */
import {
  document,
  type Folder,
  folder,
  type Item,
  type Items,
  NineError,
  type RequestContext,
  splitWords,
} from "lux9";
import { SYNC_FILE } from "../../../lib/io/sync_frames.ts";
import { format } from "../json/mod.ts";
import { idInName, type Watcher } from "../store/mod.ts";
import type { SyncServer } from "../sync/mod.ts";
import type { Editor } from "./editor.ts";
import { historyFolder } from "./history.ts";
import { restoreVersion } from "./saves.ts";

/** A listing waits no longer for the catalog, as after a restore of many documents. */
const LISTING_MS = 5000;

export function documentTree(editor: Editor, watcher: Watcher, sync: SyncServer): Folder {
  const { documents, scratch, status } = editor;
  const { refused } = status;
  const itemsOf = (names: string[], itemOf: (name: string) => Item): Items =>
    Object.fromEntries(names.map((name) => [name, itemOf(name)]));

  async function fileNames(withRemoved = false): Promise<string[]> {
    await watcher.scanned;
    await documents.names.settled;
    if (watcher.failure) throw new NineError("EIO", watcher.failure);
    // Only its summary tells whether a document was removed.
    const { catalog } = documents;
    const endMs = performance.now() + LISTING_MS;
    for (let id = catalog.nextStale(""); id && performance.now() < endMs; id = catalog.nextStale(id)) {
      await documents.summary(id);
    }
    return catalog.fileNames(withRemoved);
  }

  async function storedId(name: string): Promise<string> {
    const id = await documents.names.idOf(name);
    if (id) return id;
    throw new NineError("ENOENT", `There is no document ${JSON.stringify(name)}`);
  }

  const plain = (name: string): Item => ({
    mode: 0o400,
    read: async () => format((await documents.view(await storedId(name))).contents),
  });

  const editable = (name: string) =>
    document({
      mode: 0o600,
      async read({ user }) {
        const id = await editor.idOf(name);
        return id ? editor.textOf(id, name) : scratch.read(user.name, name);
      },
      writeBytes: (bytes, { user }) =>
        bytes.length === 0 && sync.isAskingAbout(name) ? undefined : editor.write(name, bytes, user.name),
    });

  const draft = (name: string): Item => ({
    mode: 0o400,
    read({ user }: RequestContext) {
      const path = refused.pathOf(user, name);
      if (!path) throw new NineError("ENOENT", `There is no refused text ${JSON.stringify(name)}`);
      return Deno.readFile(path);
    },
  });

  async function control(line: string, { user }: RequestContext): Promise<void> {
    const [verb, name, ...rest] = splitWords(line.trim());
    if (verb === "restore" && rest.length === 1) {
      await restoreVersion(documents, await storedId(name), rest[0], editor.settings);
    } else if (verb === "erase" && name && rest.length === 0) {
      await editor.erase(await storedId(name), name, user.name);
    } else if (verb === "dismiss" && name && rest.length === 0) {
      documents.catalog.setUnsynced(await storedId(name), undefined);
      status.publish();
    } else {
      throw new NineError(
        "EINVAL",
        "The commands are: restore NAME.json TIME, erase NAME.json, and dismiss NAME.json",
      );
    }
  }

  const fixed: Items = {
    edit: folder(async ({ user }) => itemsOf([...await fileNames(), ...scratch.names(user.name)], editable), {
      find: async (name, { user }) =>
        await editor.idOf(name) || scratch.stat(user.name, name) ? editable(name) : undefined,
      create: editable,
      remove: (name, { user }) => editor.remove(name, user.name),
      rename: (from, to, { user }) => editor.rename(from, to, user.name),
    }),
    history: folder(async () => itemsOf(await fileNames(true), () => folder({})), async (name, { user }) => {
      // A removed document whose name was used again is no longer covered by the policies on that name.
      const id = await (user.standing === "owner" || !idInName(name) ? documents.names : editor).idOf(name);
      return id ? historyFolder(documents, id) : undefined;
    }),
    refused: folder(({ user }) => itemsOf(refused.names(user), draft), {
      find: (name, { user }) => refused.pathOf(user, name) ? draft(name) : undefined,
      remove: (name, { user }) => refused.remove(user, name),
    }),
    ctl: { mode: 0o200, write: control },
    // Not in the root, where `*.json` must match only documents.
    info: {
      status: {
        mode: 0o400,
        read: ({ user }: RequestContext) => status.lines(user.name).map((line) => `${line}\n`).join(""),
      },
      "status.json": {
        mode: 0o400,
        read: ({ user }: RequestContext) =>
          format({
            loaded: documents.loaded.size,
            clients: sync.sessions.size,
            findings: status.findings(user.name),
          }),
      },
    },
    // file_server.ts serves it.
    [SYNC_FILE]: { mode: 0o600, isListed: false, read: () => "" },
  };

  return folder(
    async () => ({ ...itemsOf(await fileNames(), plain), ...fixed }),
    async (name) =>
      Object.hasOwn(fixed, name) ? fixed[name] : await editor.idForReader(name) ? plain(name) : undefined,
  );
}
