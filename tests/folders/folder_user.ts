/** A user who works in a plain folder as programs do, and remembers each content that was at rest there. */
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { errnoName, errnoOf } from "../../os/mod.ts";
import type { Random } from "../fuzz/random.ts";

const WORK = {
  write: 5,
  saveByRename: 4,
  saveLikeVim: 2,
  editLine: 5,
  append: 2,
  patchLarge: 1,
  move: 3,
  moveDirectory: 1,
  remove: 2,
  removeDirectory: 1,
  chmod: 1,
};
const DIRECTORIES = ["", "a/", "b/", "a/c/"];
const NAMES = ["one.md", "two.md", "three.bin", "four.bin"];
/** Another node's change, or a full disk, may come between two steps. */
const EXPECTED = ["ENOENT", "ENOTDIR", "EISDIR", "EEXIST", "ENOTEMPTY", "EINVAL", "ENOSPC"];
const LINES = 9;
const encoder = new TextEncoder();

export function digestOf(bytes: Uint8Array): string {
  return hash("sha256", bytes, "hex").slice(0, 16);
}

/** The digests of a folder's regular files, by path. */
export function digestsIn(folder: string, dir = "", found = new Map<string, string>()): Map<string, string> {
  tolerantly(() => {
    for (const { name, isDirectory, isFile } of Deno.readDirSync(`${folder}/${dir}`)) {
      if (isDirectory) digestsIn(folder, `${dir}${name}/`, found);
      else if (isFile) {
        tolerantly(() => found.set(dir + name, digestOf(Deno.readFileSync(`${folder}/${dir}${name}`))));
      }
    }
  });
  return found;
}

export class FolderUser {
  /**
   * The contents that must be in the tree or in history at the end, with the step that wrote them. A content leaves only
   * if this user destroys it before it has rested.
   */
  readonly promised = new Map<string, string>();
  /** Written since the last rest. */
  readonly #fresh = new Set<string>();
  #count = 0;

  /** `own`: a directory, with its slash, that the user stays in. */
  constructor(readonly name: string, readonly folder: string, readonly random: Random, readonly own = "") {}

  /** The folder has been in sync with its node since the last step, so all its contents are promised for good. */
  rested(): void {
    this.#fresh.clear();
  }

  /** Does one step, and returns a line for the log. */
  work(): string {
    const { random } = this;
    const kind = random.weighted(WORK);
    const [path, other] = [0, 1].map(() => random.pick(DIRECTORIES) + random.pick(NAMES));
    const [dir, otherDir] = [0, 1].map(() => random.pick(DIRECTORIES.slice(1)).slice(0, -1));
    const line = random.below(LINES);
    const mark = `${this.name} ${++this.#count}`;
    const at = (path: string) => `${this.folder}/${this.own}${path}`;
    const text = encoder.encode(Array.from({ length: LINES }, (_, i) => `${mark} line ${i}\n`).join(""));
    const save = (path: string, bytes: Uint8Array, write = () => Deno.writeFileSync(at(path), bytes)) => {
      Deno.mkdirSync(dirname(at(path)), { recursive: true });
      this.#destroys(path);
      write();
      this.promised.set(digestOf(bytes), `${mark}: ${kind} ${path}`);
      this.#fresh.add(digestOf(bytes));
    };
    const byRename = (path: string, bytes: Uint8Array) =>
      save(path, bytes, () => {
        Deno.writeFileSync(at(`${path}.${this.name}.tmp`), bytes);
        Deno.renameSync(at(`${path}.${this.name}.tmp`), at(path));
      });
    const steps: Record<typeof kind, () => void> = {
      write: () => save(path, text),
      saveByRename: () => byRename(path, text),
      saveLikeVim: () =>
        save(path, text, () => {
          Deno.renameSync(at(path), at(`${path}~`));
          Deno.writeFileSync(at(path), text);
          Deno.removeSync(at(`${path}~`));
        }),
      editLine() {
        const lines = Deno.readTextFileSync(at(path)).split("\n");
        byRename(path, encoder.encode(lines.with(line % lines.length, mark).join("\n")));
      },
      append() {
        // Through one descriptor, so that the result is known whichever file has the name by then.
        using file = Deno.openSync(at(path), { read: true, append: true });
        const old = new Uint8Array(file.statSync().size);
        if (old.length > 0) file.readSync(old);
        const added = encoder.encode(`${mark}\n`);
        save(path, Uint8Array.from([...old, ...added]), () => void file.writeSync(added));
      },
      patchLarge: () => {
        // Long enough for a job beside the passes. It has one writer, since its conflict files would fill the disks.
        if (this.name === "alpha" && line < 2) {
          return save("long", new Uint8Array(17 << 20).fill(1 + line).with(0, text.length));
        }
        const bytes = new Uint8Array(2_500_000).fill(1);
        bytes.set(text, line * 270_000);
        save("large", bytes);
      },
      move: () => {
        Deno.mkdirSync(dirname(at(other)), { recursive: true });
        if (path !== other) this.#destroys(other);
        Deno.renameSync(at(path), at(other));
      },
      moveDirectory: () => Deno.renameSync(at(dir), at(otherDir)),
      remove: () => (this.#destroys(path), Deno.removeSync(at(path))),
      removeDirectory: () => {
        for (const below of digestsIn(at(dir)).keys()) this.#destroys(`${dir}/${below}`);
        Deno.removeSync(at(dir), { recursive: true });
      },
      chmod: () => Deno.chmodSync(at(path), line % 2 ? 0o600 : 0o755),
    };
    const operands = kind.endsWith("Directory")
      ? `${dir} ${otherDir}`
      : `${path} ${kind === "move" ? other : ""}`;
    return `${mark}: ${kind} ${operands} ${tolerantly(steps[kind]) ?? ""}`;
  }

  #destroys(path: string): void {
    tolerantly(() => {
      const digest = digestOf(Deno.readFileSync(`${this.folder}/${this.own}${path}`));
      if (this.#fresh.delete(digest)) this.promised.delete(digest);
    });
  }
}

/** Returns the name of an expected error. */
function tolerantly(step: () => unknown): string | undefined {
  try {
    step();
  } catch (thrown) {
    const code = errnoName(errnoOf(thrown));
    if (!EXPECTED.includes(code)) throw thrown;
    return code;
  }
}
