/** Keeps a repeated `init --config` or `deploy` from undoing the withdrawals and additions that were made on the node in between. */
import { join } from "node:path";
import { z } from "zod";
import { yamlText } from "../../lib/yaml/mod.ts";
import { keepAdditions, keepWithdrawals, parseConfig } from "../../node/config/mod.ts";
import { ignoreErrno, replaceFile } from "../../os/mod.ts";
import { SERVICE_KEYS } from "../../services/mod.ts";

/** Begins a note of a plan. `lux9 deploy --dry-run` fails for it. */
export const WOULD_BE_REFUSED = "The configuration would be refused: ";

/** The text that was declared last, with the entries that were withheld from it. */
const DECLARED = "generations/declared.yaml";
const INDEX = z.object({
  generations: z.array(z.object({ number: z.int().positive(), reason: z.string() })),
});

/** Files of a node's home, here or on a host. A missing file reads as empty. */
export interface HomeFiles {
  read(path: string): Promise<string>;
  write(path: string, text: string): Promise<void>;
}

export interface RepeatedConfig {
  /** The text to apply. */
  readonly text: string;
  /** The entries that stay withdrawn. */
  readonly withheld: string[];
  /** The entries that were set on the node, and stay. */
  readonly kept: string[];
  /** Both as lines for the user. */
  readonly notes: string[];
}

export async function repeatedConfig(files: HomeFiles, next: string): Promise<RepeatedConfig> {
  const last = await files.read(DECLARED) || await declaredToEarlierRelease(files);
  const own = await files.read("lux9.yaml");
  // A declaration also serves to repair a file with which the node does not start.
  if (!isValid(own)) return { text: next, withheld: [], kept: [], notes: [] };
  const isLastKnown = isValid(last);
  const texts = { last: isLastKnown ? last : "", own, next };
  const { text: narrowed, withheld } = keepWithdrawals(texts, SERVICE_KEYS);
  const { text, kept } = keepAdditions(texts, narrowed, SERVICE_KEYS);
  const notes = [
    ...isLastKnown ? [] : [
      `The node's ${DECLARED} is damaged, so any right that was withdrawn on the node is given again, and those that the configuration has dropped stay: check its lux9.yaml`,
    ],
    ...withheld.map((entry) =>
      `${entry} was later withdrawn or restricted on the node, and stays so: edit that entry, or run lux9 apply FILE there`
    ),
    ...kept.map((entry) => `${entry} was set on the node, and is kept`),
  ];
  return { text, withheld, kept, notes };
}

/** Call once a declaration is applied, with its whole text. */
export async function recordDeclared(files: HomeFiles, text: string): Promise<void> {
  if (await files.read(DECLARED) !== text) await files.write(DECLARED, text);
}

export function homeFiles(home: string): HomeFiles {
  return {
    read: async (path) =>
      yamlText(await ignoreErrno(["ENOENT"], Deno.readFile(join(home, path))) ?? new Uint8Array()),
    write: (path, text) => replaceFile(join(home, path), text),
  };
}

/** A home that 0.2.0 or earlier has set up stores no such record, only the generation that `lux9 apply -` left for the text. */
async function declaredToEarlierRelease(files: HomeFiles): Promise<string> {
  const text = await files.read("generations/index.json");
  let number: number | undefined;
  try {
    number = INDEX.parse(JSON.parse(text)).generations.findLast(({ reason }) => reason === "apply stdin")
      ?.number;
  } catch {
    // The home is new, or its index is damaged.
  }
  return number === undefined ? "" : await files.read(`generations/${number}.yaml`);
}

function isValid(text: string): boolean {
  try {
    parseConfig(text, "lux9.yaml", SERVICE_KEYS);
    return true;
  } catch {
    return false;
  }
}
