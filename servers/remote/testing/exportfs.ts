import { Scripted } from "../../../9p/client/testing/scripted.ts";
import { type Qid, Qt } from "../../../9p/mod.ts";
import type { Message } from "../../../9p/wire/messages.ts";
import { Dm, type Stat, untouched, writeStat } from "../../../9p/wire/stat.ts";
import { Writer } from "../../../9p/wire/writer.ts";

interface File {
  readonly qid: Qid;
  readonly parent?: File;
  name: string;
  text: string;
}

/** A mock of Plan 9's exportfs in front of ramfs. Each comment below names a habit that was seen in the real ones. */
export class Exportfs {
  readonly wire = new Scripted("9P2000");
  readonly root: File = { qid: { type: Qt.DIR, version: 0, path: 0 }, name: "/", text: "" };
  /** Two files of one name stand for the members of a union. */
  readonly files = new Set<File>();
  /** Which of the renames that are allowed fail anyway, counted from 1. */
  failingRenames: readonly number[] = [];
  readonly #fids = new Map<number, { file: File; offset: number }>();
  #renames = 0;
  #made = 0;

  constructor(texts: Readonly<Record<string, string>>) {
    for (const [name, text] of Object.entries(texts)) this.add(name, text);
    this.#serve();
  }

  /** Without a text, it adds a directory. */
  add(name: string, text?: string, parent: File = this.root): File {
    const qid = { type: text === undefined ? Qt.DIR : 0, version: 1, path: ++this.#made };
    const file = { qid, parent, name, text: text ?? "" };
    this.files.add(file);
    return file;
  }

  get texts(): Record<string, string> {
    return Object.fromEntries([...this.files].map(({ name, text }) => [name, text]));
  }

  async #serve(): Promise<void> {
    while (true) {
      const request = await this.wire.request();
      const ename = this.#answer(request);
      if (ename) this.wire.reply("Rerror", request.tag, { ename, errno: 0 });
    }
  }

  /** Replies, or returns the text of an error. */
  #answer(request: Message): string | void {
    const { wire } = this;
    const { tag } = request;
    if (request.kind === "Tversion") return wire.reply("Rversion", tag, { msize: 8216, version: "9P2000" });
    if (!("fid" in request)) return wire.reply("Rflush", tag, {});
    if (request.kind === "Tattach") this.#fids.set(request.fid, { file: this.root, offset: 0 });
    const fid = this.#fids.get(request.fid);
    if (!fid) return "bad fid";
    let { file } = fid;
    switch (request.kind) {
      case "Tattach":
        return wire.reply("Rattach", tag, { qid: file.qid });
      case "Twalk": {
        const wqid: Qid[] = [];
        for (const name of request.wname) {
          const next = this.#find(file, name);
          // Errors name the file.
          if (!next) return `'./${name.replaceAll("'", "''")}' file does not exist`;
          file = next;
          wqid.push(file.qid);
        }
        this.#fids.set(request.newfid, { file, offset: 0 });
        return wire.reply("Rwalk", tag, { wqid });
      }
      case "Topen":
        // The iounit of a directory is too small for a long name.
        return wire.reply("Ropen", tag, { qid: file.qid, iounit: file.qid.type === Qt.DIR ? 128 : 0 });
      case "Tcreate":
        // An existing file is emptied, even by a request for a directory.
        fid.file = this.#find(file, request.name) ?? this.add(request.name, "", file);
        fid.file.text = "";
        return wire.reply("Rcreate", tag, { qid: fid.file.qid, iounit: 0 });
      case "Tread": {
        // A directory cannot be rewound.
        if (request.offset !== fid.offset) return "seek in directory";
        const data = this.#entries(file, fid.offset, request.count);
        fid.offset += data.length;
        return wire.reply("Rread", tag, { data });
      }
      case "Tstat":
        return wire.reply("Rstat", tag, { stat: statOf(file) });
      case "Twstat":
        if (this.#find(file.parent!, request.stat.name)) return "file exists";
        if (this.failingRenames.includes(++this.#renames)) return "permission denied";
        file.name = request.stat.name;
        return wire.reply("Rwstat", tag, {});
      case "Tremove":
        this.files.delete(file);
        return wire.reply("Rremove", tag, {});
      case "Tclunk":
        return wire.reply("Rclunk", tag, {});
      default:
        return "operation not supported";
    }
  }

  #find(dir: File, name: string): File | undefined {
    return [...this.files].find((file) => file.parent === dir && file.name === name);
  }

  /** The reply is empty if the next entry does not fit. */
  #entries(dir: File, offset: number, count: number): Uint8Array {
    const out = new Writer();
    let end = offset;
    for (const file of this.files) {
      if (file.parent !== dir) continue;
      // A listing shows the root of each mounted server with its own qid, often 0. Only a walk makes it unique.
      const qid = file.qid.type === Qt.DIR ? this.root.qid : file.qid;
      writeStat(out, { ...statOf(file), qid }, "9P2000");
      if (out.length <= offset + count) end = out.length;
    }
    return out.written().slice(offset, end);
  }
}

function statOf({ qid, name, text }: File): Stat {
  const mode = qid.type === Qt.DIR ? (Dm.DIR | 0o777) >>> 0 : 0o666;
  return { ...untouched(), qid, name, mode, length: text.length, uid: "glenda", gid: "glenda" };
}
