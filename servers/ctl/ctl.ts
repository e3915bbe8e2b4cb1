import { type Attr, type FileServer, NineError, plainAttr, type Principal, Qt, S } from "../../9p/mod.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { type CtlFile, type CtlHandle, ctlMode, ctlXattr, openCtl, readCtl, writeCtl } from "./ctl_file.ts";

/** Names to files and folders; a function is a folder that has other files as time goes by. */
export interface CtlTree {
  readonly [name: string]: CtlFile | CtlTree | (() => CtlTree);
}

export interface CtlOptions {
  readonly uid: Principal;
  readonly gid: Principal;
}

interface Node {
  readonly name: string;
  readonly parent: Node | undefined;
  readonly path: number;
  file: CtlFile | undefined;
  children: readonly Node[];
  /** Lists a dynamic folder. */
  files: (() => CtlTree) | undefined;
}

/**
 * A tree of control and status files. They have version 0 and length 0 (rule R20), so that a kernel client asks for
 * every read and keeps nothing in its page cache.
 */
export function ctl(tree: CtlTree | (() => CtlTree), options: CtlOptions): FileServer<object, CtlHandle> {
  let paths = 0;
  const startedSec = Math.floor(Date.now() / 1000);

  function grow(name: string, parent: Node | undefined, what: CtlTree[string]): Node {
    const node: Node = { name, parent, path: ++paths, file: undefined, files: undefined, children: [] };
    become(node, what);
    return node;
  }

  function become(node: Node, what: CtlTree[string]): void {
    if (typeof what === "function") node.files = what;
    else if (isFile(what)) node.file = what;
    else {
      node.children = Object.entries(what).map(([name, child]) => {
        const known = node.children.find((one) => one.name === name);
        if (known === undefined || isFolder(known) === isFile(child)) return grow(name, node, child);
        // A file that keeps its name keeps its identity.
        become(known, child);
        return known;
      });
    }
  }

  function childrenOf(dir: Node): readonly Node[] {
    // A client may stay in a folder that a dynamic one above it describes.
    if (dir.parent) childrenOf(dir.parent);
    if (dir.files !== undefined) become(dir, dir.files());
    return dir.children;
  }
  const root = grow("/", undefined, tree);

  const attr = (node: Node): Attr =>
    plainAttr(qid(node), modeOf(node.file), options.uid, options.gid, startedSec);

  const server: FileServer<Node, CtlHandle | undefined> = {
    attach(aname) {
      checkRootAname(aname);
      return root;
    },
    qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? root,
    walk(dir, name) {
      const child = childrenOf(dir).find((one) => one.name === name);
      if (!child) throw new NineError("ENOENT", `No ${name} in ${dir.name}`);
      return child;
    },
    getattr: attr,
    /** Shells truncate before they write, and touch sets times: neither means anything here. */
    setattr(_node, change) {
      if (change.mode !== undefined || change.uid !== undefined || change.gid !== undefined) {
        throw new NineError("EPERM", "The mode and owner of a control file are fixed");
      }
    },
    open: ({ file, name }, flags, call) => file && openCtl(file, name, flags, call),
    close: (_node, handle) => handle?.stream?.close(),
    read: (_node, handle, offset, into, call) => readCtl(handle!, offset, into, call),
    write: ({ file, name }, handle, _offset, data, call) => writeCtl(file!, name, handle!, data, call),
    getxattr({ file }, name) {
      const value = file && ctlXattr(file, name);
      if (!value) throw new NineError("EOPNOTSUPP", "Control files have no extended attributes");
      return value;
    },
    list(dir, _handle, cookie, max) {
      const from = Number(cookie);
      const listed = childrenOf(dir).filter(({ file }) => file?.isListed !== false);
      return listed.slice(from, from + max).map((node, i) => ({
        name: node.name,
        qid: qid(node),
        cookie: from + i + 1,
        mode: modeOf(node.file),
        attr: attr(node),
      }));
    },
  };
  return server as FileServer<object, CtlHandle>;
}

function qid(node: Node) {
  return { type: node.file ? Qt.FILE : Qt.DIR, version: 0, path: node.path };
}

function isFolder({ file }: Node): boolean {
  return file === undefined;
}

function isFile(what: CtlTree[string]): what is CtlFile {
  if (typeof what === "function") return false;
  return typeof what.text === "function" || typeof what.command === "function" ||
    typeof what.answer === "function" || typeof what.stream === "function";
}

function modeOf(file: CtlFile | undefined): number {
  return file ? ctlMode(file) : S.IFDIR | 0o555;
}
