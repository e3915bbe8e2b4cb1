import { type FileServer, NineError, O, pathOfText, plainAttr, Qt, S } from "../../../9p/mod.ts";
import { differences } from "../../../state/store/mod.ts";
import { escapeJson } from "../../../lib/text/escape.ts";
import { Slice } from "../../../lib/async/turns.ts";
import type { VolumeStore } from "../store.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";

/** The name of the differences in the directory of snapshots. No snapshot's name begins with `@`. */
const DIRECTORY = "@diff";
/** Stands for the current tree in place of a snapshot's name. */
const NOW = "@now";

/** `@diff`, `@diff/A` or `@diff/A/B`. */
class Step<N> {
  constructor(readonly parent: Step<N> | N, readonly name: string, readonly depth: number) {}
}

class Lines {
  constructor(readonly bytes: Uint8Array) {}
}

/**
 * Adds differences to a volume's snapshots. `@diff/A/B` has one line of JSON for each name that differs
 * between two snapshots or times, and `@diff/A/@now` compares with the current tree. These files are not
 * listed. Only the owner may read them, because they reveal names regardless of directory permissions.
 */
export function withDifferences<N extends object, H>(
  past: FileServer<N, H>,
  store: VolumeStore,
  owned: { readonly uid: string; readonly gid: string },
): FileServer<N | Step<N>, H | Lines> {
  const startedSec = Math.floor(Date.now() / 1000);
  const qid = ({ name, parent, depth }: Step<N>) => ({
    type: depth < 2 ? Qt.DIR : 0,
    // Rule R20: every open may return different contents.
    version: 0,
    path: pathOfText(`@diff/${depth > 1 ? (parent as Step<N>).name : ""}/${name}/${depth}`),
  });
  const attr = (step: Step<N>) => {
    const mode = step.depth < 2 ? S.IFDIR | 0o500 : S.IFREG | 0o400;
    return plainAttr(qid(step), mode, owned.uid, owned.gid, startedSec);
  };

  function recordOf(name: string): number {
    const seq = name === NOW ? store.index.seq : store.index.past.recordNamed(name);
    if (seq !== undefined) return seq;
    throw new NineError("ENOENT", `There is no snapshot ${name}, and no history of such a time`);
  }

  async function lines(from: string, to: string): Promise<Lines> {
    await store.caughtUp();
    const { index } = store;
    const [a, b] = [from, to].map(recordOf);
    if (a > b) {
      throw new NineError("EINVAL", `${from} is later than ${to}: name the earlier one first`);
    }
    const slice = new Slice();
    const steps = differences(index.past, index.changes, { from: a, to: b });
    for (;;) {
      const step = steps.next();
      await slice.yieldIfDue();
      if (step.done) {
        return new Lines(new TextEncoder().encode(step.value.map((one) => `${escapeJson(one)}\n`).join("")));
      }
    }
  }

  const isStep = (node: N | Step<N>): node is Step<N> => node instanceof Step;

  return {
    ...(past as unknown as FileServer<N | Step<N>, H | Lines>),
    qid: (node) => isStep(node) ? qid(node) : past.qid(node),
    name: (node) => isStep(node) ? node.name : past.name(node),
    parent: (node) => isStep(node) ? node.parent : past.parent(node),
    getattr: (node, handle, call) =>
      isStep(node) ? attr(node) : past.getattr(node, handle as H | undefined, call),
    walk(dir, name, call) {
      if (!isStep(dir) && name !== DIRECTORY) return past.walk(dir, name, call);
      if (!isStep(dir) && past.parent(dir) !== dir) return past.walk(dir, name, call);
      if (call.user.standing !== "owner") {
        throw new NineError("EACCES", "Only the owner may compare snapshots");
      }
      if (!isStep(dir)) return new Step<N>(dir, name, 0);
      if (dir.depth === 2) throw new NineError("ENOTDIR", `${dir.name} is not a directory`);
      recordOf(name);
      return new Step<N>(dir, name, dir.depth + 1);
    },
    open(node, flags, call) {
      if (!isStep(node)) return past.open!(node, flags, call);
      if ((flags & O.ACCMODE) !== O.RDONLY || flags & O.TRUNC) {
        throw new NineError("EROFS", `${node.name} is read-only`);
      }
      return node.depth < 2 ? new Lines(new Uint8Array()) : lines((node.parent as Step<N>).name, node.name);
    },
    read(node, handle, offset, into, call) {
      if (!isStep(node)) return past.read!(node, handle as H, offset, into, call);
      return readBytes((handle as Lines).bytes, offset, into);
    },
    list: (node, handle, cookie, max, withAttr, call) =>
      isStep(node) ? [] : past.list!(node, handle as H, cookie, max, withAttr, call),
    readlink(node, call) {
      if (isStep(node)) throw new NineError("EINVAL", `${node.name} is not a symbolic link`);
      return past.readlink!(node, call);
    },
    getxattr(node, name, call) {
      if (isStep(node)) throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      return past.getxattr!(node, name, call);
    },
    listxattr: (node, call) => isStep(node) ? [] : past.listxattr!(node, call),
  };
}
