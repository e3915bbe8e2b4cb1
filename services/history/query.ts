import { z } from "zod";
import { namesOf, pathOf, Tree, type User } from "../../9p/mod.ts";
import type { Location } from "../../faces/client/history/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import type { Server, ServiceContext } from "../../node/service/declaration.ts";
import { ownClient } from "../../node/service/own_client.ts";
import { isUnscopedOwner } from "../../node/users/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { Access, accessAt } from "../../policies/mod.ts";
import { ctl, splitWords } from "../../servers/ctl/mod.ts";
import { insideOf } from "../../servers/volume/history/moments.ts";
import { actionsIn } from "./actions.ts";
import { type HistoryVolumes, subjectOf } from "./subject.ts";
import { syncedFolders, syncStop } from "./synced_folders.ts";
import { droppedVersions, versionsAt } from "./versions.ts";

const LINE_BYTES_MAX = 128 * 1024;

const path = z.string().max(4096).startsWith("/")
  .refine((path) => !path.split("/").includes(".."), "Write the path without ..")
  .overwrite((path) => pathOf(namesOf(path)));
const count = z.int().min(0).optional();
const flag = z.boolean().optional();
const QUESTION = z.discriminatedUnion("about", [
  z.object({ about: z.literal("actions"), path, cursor: count, deleted: flag }),
  z.object({ about: z.literal("versions"), path, onlyDropped: flag }),
  z.object({ about: z.literal("location"), path }),
  z.object({
    about: z.literal("settle"),
    path,
    removals: count,
    onlyAdds: flag,
    skipsMissing: flag,
    skipsLacking: flag,
    skipsStopped: flag,
  }),
  z.object({ about: z.literal("stop"), path }),
  z.object({ about: z.literal("links"), path }),
  z.object({ about: z.literal("ignored"), paths: z.array(path) }),
]);
type Question = z.infer<typeof QUESTION>;

interface Host extends HistoryVolumes {
  readonly node: ServiceContext;
  /** The name of this machine. */
  ownName(): string;
}

export function queryFiles(host: Host): Server {
  return ctl({
    query: {
      mode: 0o666,
      lineBytesMax: LINE_BYTES_MAX,
      answer: async (line, { user }) =>
        JSON.stringify({ answer: await answer(host, user, parseQuestion(line)) }),
    },
  }, host.node.owned);
}

export function parseQuestion(line: string): Question {
  try {
    return QUESTION.parse(JSON.parse(splitWords(line)[0]));
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `Write one quoted JSON object with "about" and "path": ${reasonOf(thrown).slice(0, 500)}`,
    );
  }
}

async function answer(host: Host, user: User, question: Question): Promise<unknown> {
  await using stack = new AsyncDisposableStack();
  const treeOf = async (user: User) =>
    Tree.attach(stack.use(await ownClient(host.node, "history", user)), { uname: user.name });
  const tree = await treeOf(user);
  const subjectAt = (path: string) => subjectOf(host, tree, user, path);

  /** The folders are asked with the owner's rights, but only about paths that the user could restore. */
  async function ownerTreeFor(paths: readonly string[]): Promise<Tree> {
    for (const path of paths) {
      if (user.scopes && accessAt(user.scopes, path) < Access.WRITE) {
        throw new NineError(
          "EACCES",
          `${user.name} may not restore ${path}: no scope of the token allows it`,
        );
      }
      if (user.standing !== "owner") await (question.about === "ignored" ? tree.stat(path) : subjectAt(path));
    }
    return await treeOf(host.node.call.user);
  }
  const foldersFor = async (paths: readonly string[]) =>
    syncedFolders(await ownerTreeFor(paths), {
      isOnNode: true,
      isWebUi: true,
      argumentsText: (words) => words.map(shellWord).join(" "),
    });
  /** The full texts name paths of the machine. */
  const told = (full: string | undefined, brief: string) => full && (isUnscopedOwner(user) ? full : brief);

  switch (question.about) {
    case "actions":
      return await actionsIn(await subjectAt(question.path), host.ownName(), question);
    case "versions": {
      const subject = await subjectAt(question.path);
      return {
        ...question.onlyDropped ? { versions: [], more: false } : await versionsAt(subject),
        ...await droppedVersions(subject),
        ownName: host.ownName(),
        isOnlyCopy: subject.store.nodeNames().size === 0,
      };
    }
    case "location": {
      const { volume, names, store } = await subjectAt(question.path);
      return { volume, inside: insideOf(names), isThin: store.index.isThin } satisfies Location;
    }
    case "settle": {
      const folders = await foldersFor([question.path]);
      return told(
        await folders.settle(question.path, question).catch(reasonOf),
        "a synced folder cannot take changes now. The node's owner sees why in Overview",
      );
    }
    case "stop": {
      const paths = host.node.namespace.aliases.ofPath(namesOf(question.path)).map(pathOf);
      const stop = await syncStop(await ownerTreeFor([question.path]), paths);
      return stop && { ...stop, folder: isUnscopedOwner(user) ? stop.folder : undefined };
    }
    case "links": {
      const notes = await (await foldersFor([question.path])).scanLinks(question.path);
      return notes.map((note) => told(note, "A linked file waits for the approval of the node's owner"));
    }
    case "ignored": {
      const folders = await foldersFor(question.paths);
      return told(
        await folders.ignored(question.paths),
        "Only the volume has some of the files back, because their synced folder ignores them",
      );
    }
  }
}
