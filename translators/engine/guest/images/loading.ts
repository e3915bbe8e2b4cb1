import type { FileServer } from "../../../../9p/mod.ts";
import type { Preopen } from "../../../wasi/mod.ts";
import type { ComponentOptions } from "../../../wasi/preview2/mod.ts";
import type { RunOrder } from "../../protocol/messages.ts";
import { ReadOnlyTree, type TreeNode, treeOf } from "../files/read_only_tree.ts";
import { ScriptFiles } from "../files/script_files.ts";
import { RunStop } from "../stop.ts";

/** Lux9's other variables, such as the input's name, differ from run to run. python_loader.py has this list too. */
const SHARED_VARIABLES = ["LUX9_USING", "LUX9_USING_FILES"];

export function isShared([name]: RunOrder["env"][number]): boolean {
  return !name.startsWith("LUX9_") || SHARED_VARIABLES.includes(name);
}

/**
 * The sandbox in which a script loads. It has the script's own files, the further inputs, a simulated clock and standard error. It has
 * nothing that belongs to one run, so none of that can enter an image, whatever the guest does. Reaching for it ends the loading.
 */
export class Loading {
  readonly options: ComponentOptions;
  /** The paths of the further inputs that were read, in that order. */
  readonly reads = new Set<string>();
  /** The first thing of its run that the script has reached for, such as "uses random numbers". */
  dependence: string | undefined;

  constructor(ofRun: ComponentOptions, further: TreeNode | undefined, hasRealDate: boolean) {
    const closed = new Map<FileServer, ClosedFolder>();
    const standIn = (preopen: Preopen): Preopen => {
      const { server, root, guestPath, writable } = preopen;
      if (server instanceof ScriptFiles) return preopen;
      if (root === further) return new WatchedTree(further!, this.reads).preopenAt(guestPath);
      // One for each server, so that the devices get the numbers that they have in a run.
      const what = guestPath === "/tmp" ? "/tmp" : "a granted folder";
      const folder = closed.getOrInsert(server, new ClosedFolder(() => this.stop(`uses ${what}`)));
      return { ...folder.preopenAt(guestPath), writable };
    };
    const { clock } = ofRun;
    this.options = {
      ...ofRun,
      args: ofRun.args.slice(0, 1),
      env: ofRun.env.filter(isShared),
      stdin: { read: () => this.stop("reads its input") },
      stdout: { write: () => this.stop("writes output") },
      random: { fill: () => this.stop("uses random numbers") },
      clock: {
        realtimeNs: () => hasRealDate ? this.stop("reads the date") : clock.realtimeNs(),
        monotonicNs: () => clock.monotonicNs(),
        resolutionNs: clock.resolutionNs,
      },
      preopens: ofRun.preopens.map(standIn),
    };
  }

  stop(dependence: string): never {
    this.dependence ??= dependence;
    throw new RunStop("aborted", `The script ${dependence} while it loads`);
  }
}

class WatchedTree extends ReadOnlyTree {
  constructor(root: TreeNode, readonly reads: Set<string>) {
    super(root);
  }

  override read(node: TreeNode, handle: unknown, offset: number, into: Uint8Array): number {
    this.reads.add(node.file!.path);
    return super.read(node, handle, offset, into);
  }
}

class ClosedFolder extends ReadOnlyTree {
  constructor(readonly onUse: () => never) {
    super(treeOf([]));
  }

  override walk(): never {
    return this.onUse();
  }

  override getattr(): never {
    return this.onUse();
  }

  override list(): never {
    return this.onUse();
  }
}
