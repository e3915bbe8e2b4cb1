import {
  type Attr,
  canRead,
  canWrite,
  type Context,
  type FileServer,
  NineError,
  plainAttr,
  type Qid,
  Qt,
  quoteWord,
  READS_XATTR,
  type RequestContext,
  S,
} from "lux9";
import { checkRootAname } from "../../../lib/aname.ts";
import { escapeJson, escapeText } from "../../../lib/text/escape.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { Control } from "./control.ts";
import type { Job } from "./job.ts";
import type { Jobs } from "./jobs.ts";
import type { CpuStatus, JobStatus } from "./messages.ts";

/** Permission bits. Files that wait, consume or make a job are not listed, so that `grep -r` ends and harms nothing. */
const MODES = {
  status: 0o400,
  "status.json": 0o400,
  clone: 0o600,
  ctl: 0o600,
  stdin: 0o200,
  stdout: 0o400,
  stderr: 0o400,
  wait: 0o400,
} as const;
type Name = keyof typeof MODES;
const NAMES = Object.keys(MODES) as Name[];
const TOP_FILES: readonly Name[] = ["status", "status.json", "clone"];
const JOB_FILES = NAMES.filter((name) => name !== "clone");
const LISTED: readonly Name[] = ["status", "status.json"];

/** The root, a job's folder, or a file in either. */
interface Node {
  readonly job?: Job;
  readonly file?: Name;
}

interface Handle {
  /** Of a file that is read by offsets. */
  text?: Uint8Array;
  readonly control?: Control;
  /** The job's turn at the open: a stream ends with it. */
  readonly turn?: AbortSignal;
}

const utf8 = new TextEncoder();

/** `/cpu`: `clone`, `status`, and a folder for each job. */
export function cpuFiles(jobs: Jobs, owner: Context["owner"]): FileServer<Node, Handle> {
  const root: Node = {};
  const nodes = new WeakMap<object, Map<Name | undefined, Node>>([[root, new Map([[undefined, root]])]]);
  const nodeOf = (job: Job | undefined, file?: Name) =>
    nodes.getOrInsertComputed(job ?? root, () => new Map()).getOrInsertComputed(file, () => ({ job, file }));
  const attrOf = (node: Node): Attr => plainAttr(qidOf(node), modeOf(node), owner.name, owner.group);

  function open({ job, file }: Node, flags: number, { user }: RequestContext): Handle {
    if (file === undefined) return {};
    if (canRead(flags) && !(MODES[file] & 0o400) || canWrite(flags) && !(MODES[file] & 0o200)) {
      throw new NineError("EACCES", `${file} is ${file === "stdin" ? "write" : "read"}-only`);
    }
    if (file === "clone" || file === "ctl") {
      const control = new Control(job ?? jobs.add(user.name), jobs, file === "clone");
      return { control, text: utf8.encode(`${control.job.id}`) };
    }
    if (file === "status" || file === "status.json") {
      const status = job?.status ?? jobs.status(user);
      return { text: utf8.encode(file === "status" ? statusText(status) : `${escapeJson(status, 2)}\n`) };
    }
    if (file !== "wait" && user.name !== job!.user) {
      throw new NineError("EACCES", `The streams of job ${job!.id} are for ${job!.user} alone`);
    }
    return { turn: job!.turn };
  }

  return {
    attach(aname) {
      checkRootAname(aname);
      return root;
    },
    qid: qidOf,
    name: nameOf,
    parent: ({ job, file }) => file === undefined ? root : nodeOf(job),
    walk({ job }, name, { user }) {
      const file = (job ? JOB_FILES : TOP_FILES).find((one) => one === name);
      if (file) return nodeOf(job, file);
      const found = job ? undefined : jobs.seenBy(user).find(({ id }) => `${id}` === name);
      if (found) return nodeOf(found);
      throw new NineError("ENOENT", job ? `A job has no file ${name}` : `${user.name} has no job ${name}`);
    },
    getattr: attrOf,
    /** Shells truncate before they write. */
    setattr(_node, { mode, uid, gid }) {
      if ((mode ?? uid ?? gid) !== undefined) throw new NineError("EPERM", "Modes and owners are fixed here");
    },
    open,
    close: (_node, { control }) => control?.close(),
    read({ job, file }, handle, offset, into, { signal }) {
      const max = into.length;
      if (file === "stdout" || file === "stderr") return job![file].take(max, handle.turn!, signal);
      if (handle.text === undefined) {
        return waitText(job!, handle.turn!, signal).then((text) =>
          (handle.text ??= text).subarray(offset, offset + max)
        );
      }
      const part = handle.text.subarray(offset, offset + max);
      into.set(part);
      return part.length;
    },
    write({ job }, { control, turn }, _offset, data, call) {
      if (control) return control.write(data, call);
      if (turn!.aborted) throw new NineError("EPIPE", `Job ${job!.id} was detached from this client`);
      return job!.stdin.write(data.slice(), AbortSignal.any([call.signal, turn!]));
    },
    list({ job }, _handle, cookie, max, _withAttr, { user }) {
      const folders = job ? [] : jobs.seenBy(user).map((one) => nodeOf(one));
      return [...LISTED.map((file) => nodeOf(job, file)), ...folders]
        .map((node) => ({ name: nameOf(node), qid: qidOf(node), mode: modeOf(node), attr: attrOf(node) }))
        .map((entry) => ({ ...entry, cookie: entry.qid.path }))
        .filter((entry) => entry.cookie > cookie).slice(0, max);
    },
    getxattr({ file }, name) {
      const isStream = file === "stdout" || file === "stderr";
      if (name === READS_XATTR && (isStream || LISTED.includes(file!))) {
        return utf8.encode(isStream ? "stream" : "finite");
      }
      throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
    },
  };
}

/** The job's ending, or `{}` if it goes on without the present client. */
async function waitText(job: Job, turn: AbortSignal, signal: AbortSignal): Promise<Uint8Array> {
  const ending = turn.aborted ? {} : await orAborted(job.ended, AbortSignal.any([turn, signal])).catch(() => {
    signal.throwIfAborted();
    return {};
  });
  return utf8.encode(`${escapeJson(ending)}\n`);
}

function statusText(status: CpuStatus | JobStatus): string {
  const lines = "jobs" in status
    ? [`cores ${status.cores}`, `load ${status.load}`, `running ${status.running}`]
    : Object.entries(status).filter(([, value]) => value !== undefined).map(([key, value]) =>
      `${key} ${Array.isArray(value) ? value.map(quoteWord).join(" ") : value}`
    );
  return lines.map((line) => `${escapeText(line)}\n`).join("");
}

/** Paths ascend in the order of a listing, so they serve as its cookies. */
function qidOf({ job, file }: Node): Qid {
  const path = (job?.id ?? 0) * 16 + (file ? NAMES.indexOf(file) + 2 : 1);
  return { type: file ? Qt.FILE : Qt.DIR, version: 0, path };
}

function nameOf({ job, file }: Node): string {
  return file ?? (job ? `${job.id}` : "/");
}

function modeOf({ file }: Node): number {
  return file ? S.IFREG | MODES[file] : S.IFDIR | 0o500;
}
