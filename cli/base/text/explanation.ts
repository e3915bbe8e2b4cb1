import { z } from "zod";
import { O, Qt, type Tree } from "../../../9p/client_only.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import {
  EXPLAIN_XATTR,
  looksLikeRecipe,
  RECIPE_HEAD_BYTES,
  recipeName,
  SOURCES_XATTR,
} from "../../../servers/computed/mod.ts";
import { reasonOnPath } from "../../../faces/client/control/mod.ts";
import { GALLERY } from "../../../translators/gallery/mod.ts";
import { Exit } from "../exit.ts";
import { visible } from "../output.ts";

/** The fields of the node's answer that are shown. The answer may come from another machine. */
const text = z.string().max(100_000);
const number = z.number();
const schema = z.object({
  path: text,
  inputs: z.array(
    z.object({ path: text, hash: text, stamped: z.boolean().optional(), size: number, version: number }),
  ),
  stages: z.array(z.object({
    name: text,
    version: text,
    module: text,
    args: z.array(text),
    from: z.enum(["cache", "run", "running", "waiting"]),
    key: text,
    about: z.object({
      hash: text,
      size: number,
      fuel: number,
      wallUs: number,
      memoryBytes: number,
      notes: text.optional(),
      asked: text.optional(),
    })
      .optional(),
  })),
  size: number.optional(),
  hash: text.optional(),
  failure: text.optional(),
  node: text.optional(),
  declined: z.array(z.object({ node: text, reason: text })).optional(),
});
export type Explanation = z.infer<typeof schema>;

export type Found = { readonly computed: true; readonly explanation: Explanation } | {
  readonly computed: false;
  readonly what: string;
  /** The recipe that a stored file hides. */
  readonly hidden?: string;
};

/** How the contents of a file come about. A computed file is evaluated for that. */
export async function explanationOf(tree: Tree, path: string): Promise<Found> {
  if (tree.client.dialect !== "9P2000.L") {
    throw new Exit(
      "failed",
      `The server speaks ${tree.client.dialect}: lux9 explain needs 9P2000.L`,
    );
  }
  try {
    await using file = await tree.walk(path, { follow: true });
    if (file.qid.type & Qt.DIR) {
      const isTree = await file.getxattr(SOURCES_XATTR).then(() => true, () => false);
      const what = isTree
        ? "a computed directory: explain a file in it, or add --graph"
        : "a directory, not a computed file";
      return { computed: false, what };
    }
    // A stored file lists the attribute if a user has set it. A computed file has it unlisted.
    const isComputed = !(await ignoreErrno(["EOPNOTSUPP"], file.listxattr()))?.includes(EXPLAIN_XATTR);
    const bytes = isComputed ? await file.getxattr(EXPLAIN_XATTR) : undefined;
    if (bytes) return { computed: true, explanation: parse(bytes, path) };
  } catch (thrown) {
    const errno = errnoOf(thrown);
    if (errno !== Errno.ENODATA && errno !== Errno.EOPNOTSUPP) {
      const beside = errno === Errno.ENOENT ? await fnFileOf(tree, path) : undefined;
      const reason = beside?.isRecipe === false
        ? `${
          visible(beside.path)
        } is no recipe, so it makes no file: a recipe is YAML with the keys from (or each, or text) and pipe`
        : await reasonOnPath(tree, path, thrown) ?? reasonOf(thrown);
      throw new NineError(errno, `${visible(path)}: ${reason}`);
    }
  }
  const beside = await fnFileOf(tree, path);
  const hidden = beside?.isRecipe ? beside.path : undefined;
  return {
    computed: false,
    what: hidden === undefined
      ? "a stored file, not a computed one"
      : `a stored file, which hides the output of ${visible(hidden)}: remove or rename it to see that output`,
    ...(hidden === undefined ? {} : { hidden }),
  };
}

/** For a translator that has asked for the date or for secure random bytes. */
export function uncachedText(name: string, asked: string): string {
  const advice = (GALLERY as readonly string[]).includes(name)
    ? ""
    : ' If it only stamps or times its work, add the line "clock: fixed" to its manifest.yaml.';
  return `${visible(name)} has asked for ${visible(asked)}, so its result is not cached.${advice}`;
}

/** Those sentences for the stages of an explanation. */
export function uncachedLines({ stages }: Explanation): string[] {
  return stages.flatMap(({ name, about }) => about?.asked ? uncachedText(name, about.asked) : []);
}

/** The `.fn` file beside a path. If it is a recipe, it makes a file there unless one is stored. */
async function fnFileOf(tree: Tree, path: string): Promise<{ path: string; isRecipe: boolean } | undefined> {
  const slash = path.lastIndexOf("/") + 1;
  const name = recipeName(path.slice(slash));
  if (name === undefined) return undefined;
  const recipe = path.slice(0, slash) + name;
  try {
    await using file = await tree.walk(recipe);
    if (file.qid.type & (Qt.DIR | Qt.SYMLINK) || file.qid.version === 0) return undefined;
    await file.open(O.RDONLY);
    return { path: recipe, isRecipe: looksLikeRecipe(await file.readBytes(0, RECIPE_HEAD_BYTES)) };
  } catch {
    return undefined;
  }
}

function parse(bytes: Uint8Array, path: string): Explanation {
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (thrown) {
    throw new NineError("EPROTO", `${visible(path)}: the explanation cannot be read: ${reasonOf(thrown)}`);
  }
}
