import { z } from "zod";
import type { Tree } from "../../../9p/client_only.ts";
import { ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { SOURCES_XATTR } from "../../../servers/computed/mod.ts";
import { visible } from "../../base/output.ts";

/** The answer may come from another machine. */
const text = z.string().max(100_000);
const schema = z.object({
  recipe: text.optional(),
  modules: z.array(
    z.object({ name: text, args: z.array(text), version: text.optional(), hash: text.optional() }),
  ),
  inputs: z.array(z.object({ path: text, computed: z.boolean(), id: text })),
  missing: z.array(text),
});
/** The direct sources of a computed file. */
export type Sources = z.infer<typeof schema>;

/** Computed files by their paths. */
export type Computed = Map<string, Sources>;

const COMPUTED_MAX = 100_000;

/** Adds a file, if it is computed, and the computed files that it is made from. */
export async function addSources(tree: Tree, path: string, computed: Computed): Promise<void> {
  const left = [path];
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    if (computed.has(next)) continue;
    const reading = sourcesOf(tree, next);
    // An input that the user may not look into is drawn without its own inputs.
    const sources = await (next === path ? reading : reading.catch(() => undefined));
    if (!sources) continue;
    if (computed.set(next, sources).size > COMPUTED_MAX) {
      throw new NineError("E2BIG", `There are more than ${COMPUTED_MAX} computed files`);
    }
    for (const input of sources.inputs) if (input.computed) left.push(input.path);
  }
}

/** Undefined for a stored file. */
async function sourcesOf(tree: Tree, path: string): Promise<Sources | undefined> {
  await using file = await tree.walk(path, { follow: true });
  // A stored file lists the attribute if a user has set it. A computed file has it unlisted.
  if ((await ignoreErrno(["EOPNOTSUPP"], file.listxattr()))?.includes(SOURCES_XATTR)) return undefined;
  const bytes = await ignoreErrno(["ENODATA", "EOPNOTSUPP"], file.getxattr(SOURCES_XATTR));
  try {
    return bytes && schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (thrown) {
    throw new NineError("EPROTO", `${visible(path)}: its sources cannot be read: ${reasonOf(thrown)}`);
  }
}
