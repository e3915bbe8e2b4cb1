import assert from "node:assert/strict";
import { BLOCK_BYTES, SMALL_PATCH_BLOCKS } from "../../entry.ts";
import { LONG_BYTES } from "../../pending/long_jobs.ts";
import { chooseSendMethod, type SendFacts, type SendQuestions } from "./send_method.ts";

type Question = keyof SendQuestions<true, true, true>;

interface Situation extends Partial<SendFacts> {
  /** The questions whose answer is yes. By default the file fits the cache, and all other answers are no. */
  readonly yes?: readonly Question[];
}

const NEW_SMALL_FILE: SendFacts = {
  isSymlink: false,
  size: 100,
  nlink: 1,
  isAlone: true,
  isInMemory: true,
  changedBlocks: undefined,
  replaced: undefined,
};
const replaced = { nlink: 1, equalsBase: true };
const MEDIUM = { size: LONG_BYTES, isInMemory: false };
const LARGE = { size: LONG_BYTES + 1, isInMemory: false };
const SMALL_PATCH = { ...MEDIUM, replaced, changedBlocks: SMALL_PATCH_BLOCKS };
const LARGE_PATCH = { ...MEDIUM, replaced, changedBlocks: SMALL_PATCH_BLOCKS + 1 };

const FOR_ROOM = "hasLongJob fitsCache";
const FOR_WHOLE_FILE = `thinSource ${FOR_ROOM} sharedSpool`;
const FOR_REFUSED_PATCH = `thinSource hasThinContents ${FOR_ROOM} sharedSpool`;

/** Each row has a situation, the method, and the questions in the order in which they are asked. */
const CASES: Record<string, [Situation, string, string]> = {
  "a small file": [{}, "inline", FOR_WHOLE_FILE],
  "a file for which there is a spool": [
    { yes: ["fitsCache", "sharedSpool"] },
    "shared spool",
    FOR_WHOLE_FILE,
  ],
  "a medium file without a spool": [MEDIUM, "temporary file", FOR_WHOLE_FILE],
  "a large file": [LARGE, "temporary file, long job", "thinSource"],
  "a symlink": [{ isSymlink: true }, "symlink", ""],

  "a second name": [{ nlink: 2, yes: ["linkInTree"] }, "hard link", "linkInTree"],
  "a symlink's second name": [{ nlink: 2, isSymlink: true, yes: ["linkInTree"] }, "hard link", "linkInTree"],
  "the first of two names": [{ nlink: 2 }, "inline", "linkInTree thinSource sharedSpool"],
  "a large file with two names": [{ ...LARGE, nlink: 2 }, "temporary file", "linkInTree thinSource"],

  "a thin file": [{ ...MEDIUM, yes: ["thinSource"] }, "chunk list, thin", "thinSource"],
  "a large thin file": [{ ...LARGE, yes: ["thinSource"] }, "temporary file, thin, long job", "thinSource"],
  "an edit of a thin file": [{ ...SMALL_PATCH, yes: ["thinSource"] }, "chunk list, thin", "thinSource"],

  "a small patch": [{ ...SMALL_PATCH, yes: [] }, "patch", "thinSource hasThinContents"],
  "a larger patch": [LARGE_PATCH, "patch", `thinSource hasThinContents ${FOR_ROOM}`],
  "a patch of a large file": [{ ...LARGE_PATCH, ...LARGE, yes: [] }, "patch", "thinSource hasThinContents"],
  "an edit of a file that was thin": [
    { ...SMALL_PATCH, yes: ["hasThinContents", "fitsCache"] },
    "temporary file",
    FOR_REFUSED_PATCH,
  ],
  "an edit of a file with two names in the tree": [
    { ...SMALL_PATCH, replaced: { ...replaced, nlink: 2 } },
    "temporary file",
    FOR_REFUSED_PATCH,
  ],
  "an edit of a file that the tree has changed too": [
    { ...SMALL_PATCH, replaced: { ...replaced, equalsBase: false } },
    "temporary file",
    FOR_REFUSED_PATCH,
  ],
  "an edit of a file that the tree has lost": [
    { ...SMALL_PATCH, replaced: undefined },
    "temporary file",
    FOR_REFUSED_PATCH,
  ],

  "a new file for a full cache": [{ yes: [] }, "temporary file, long job", `thinSource ${FOR_ROOM}`],
  "a small edit for a full cache": [
    { replaced, size: BLOCK_BYTES, yes: [] },
    "inline",
    "thinSource sharedSpool",
  ],
  "a larger patch for a full cache": [
    { ...LARGE_PATCH, yes: [] },
    "temporary file, long job",
    `thinSource hasThinContents ${FOR_ROOM}`,
  ],
  "a file whose long job has begun": [
    { yes: ["hasLongJob", "fitsCache"] },
    "temporary file, long job",
    "thinSource hasLongJob",
  ],

  "a small database": [{ isAlone: false, yes: ["thinSource", "sharedSpool"] }, "inline", ""],
  "a large database": [{ ...LARGE, isAlone: false, yes: ["thinSource"] }, "temporary file", ""],
  "a patch of a database": [{ ...LARGE_PATCH, isAlone: false, yes: [] }, "patch", "hasThinContents"],
};

Deno.test("chooseSendMethod picks each file's method, and asks only the questions that it needs", async () => {
  for (const [name, [situation, method, questions]] of Object.entries(CASES)) {
    assert.deepEqual(await choose(situation), { method, questions }, name);
  }
});

async function choose(
  { yes = ["fitsCache"], ...facts }: Situation,
): Promise<{ method: string; questions: string }> {
  const asked: Question[] = [];
  function answer(question: Question): boolean {
    asked.push(question);
    return yes.includes(question);
  }
  const method = await chooseSendMethod(
    { ...NEW_SMALL_FILE, ...facts },
    {
      linkInTree: () => Promise.resolve(answer("linkInTree") || undefined),
      thinSource: () => answer("thinSource") || undefined,
      hasThinContents: () => Promise.resolve(answer("hasThinContents")),
      hasLongJob: () => answer("hasLongJob"),
      fitsCache: () => Promise.resolve(answer("fitsCache")),
      sharedSpool: () => Promise.resolve(answer("sharedSpool") || undefined),
    },
  );
  const words: string[] = [method.kind];
  if ("thinSource" in method && method.thinSource) words.push("thin");
  if ("isLongJob" in method && method.isLongJob) words.push("long job");
  return { method: words.join(", "), questions: asked.join(" ") };
}
