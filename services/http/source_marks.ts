import { createHash } from "node:crypto";
import { posix } from "node:path";
import { within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { type Config, sourcesAt } from "../../node/config/mod.ts";
import { ignoreErrno, isWithin, NineError } from "../../os/mod.ts";
import type { FolderEntry } from "../folders/settings.ts";

const DISK_MS_MAX = 10_000;

interface Host {
  readonly home: string;
  config(): Config;
  folders(): readonly FolderEntry[];
  volumeId(name: string): Promise<string | undefined>;
}

/** Says what feeds a path of the tree, so that a share link can end when something else does. */
export class SourceMarks {
  /** One question at a time for each synced folder, so that visitors cannot use up the threads on a disk that hangs. */
  readonly #turns = new Map<string, Serial>();

  constructor(readonly host: Host) {}

  /** The words of `SOURCE_XATTR`. They are hashes, since the reader may not know the machine's paths. */
  async at(path: string, isDirectory: boolean): Promise<string[]> {
    const sources = this.#sourcesAt(path);
    const named = await Promise.all(sources.map((source) => this.#withVolumeId(source)));
    const directories = isDirectory ? await this.#syncedDirectories(sources) : [];
    return [JSON.stringify(named), ...directories]
      .map((text) => createHash("sha256").update(text).digest("hex").slice(0, 32));
  }

  #sourcesAt(path: string): string[] {
    return [...sourcesAt(this.host.config(), path, this.host.home)].sort();
  }

  /** A volume's name can be used again. */
  async #withVolumeId(source: string): Promise<string> {
    const [, name, rest] = /^\/vol\/([^/]+)(.*)$/s.exec(source) ?? [];
    const id = name && await this.host.volumeId(name);
    return id ? `volume:${id}${rest}` : source;
  }

  /** Sync goes by names, so the tree keeps its directory when another one takes the name on the disk. Only the disk tells. */
  async #syncedDirectories(sources: readonly string[]): Promise<string[]> {
    const marks: string[] = [];
    for (const { folder, path, direction } of this.host.folders()) {
      if (direction === "receive-only") continue;
      for (const top of this.#sourcesAt(path)) {
        for (const source of sources.filter((one) => isWithin(one, top))) {
          const mark = await this.#directoryMark(folder, posix.join(folder, source.slice(top.length)));
          if (mark) marks.push(mark);
        }
      }
    }
    return marks;
  }

  async #directoryMark(folder: string, path: string): Promise<string | undefined> {
    const asked = this.#turns.getOrInsertComputed(folder, () => new Serial()).run(async () => ({
      info: await ignoreErrno(["ENOENT", "ENOTDIR", "EACCES"], Deno.stat(path)),
    }));
    const answer = await within(DISK_MS_MAX, asked);
    if (!answer) {
      throw new NineError("EAGAIN", "The disk of a synced folder does not answer: try again later");
    }
    const { info } = answer;
    // A file system without times of birth promises no lasting inode numbers either.
    return info?.birthtime ? `${info.birthtime.getTime()} ${info.ino}` : undefined;
  }
}
