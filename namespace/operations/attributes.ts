import {
  type FileServer,
  IDENTITY_XATTR,
  type MaybePromise,
  MESSAGES_XATTR,
  NineError,
  plainStatfs,
  Qt,
  type RequestContext,
  then,
  WATCHED_XATTR,
} from "../../9p/mod.ts";
import { mayTakeMessages } from "../../9p/client_only.ts";
import type { BorrowGate } from "../borrow_gate.ts";
import { afterwards } from "../events.ts";
import type { Guard } from "../guard.ts";
import type { Backing, Node } from "../node.ts";
import { Want } from "../permission.ts";
import type { MountTree } from "../tree.ts";
import type { UnionWrites } from "./union_writes.ts";
import type { ChangeReports } from "../change_reports.ts";
import { type Handle, innerHandle } from "../handle.ts";
import { ACCESS_XATTR, MOUNT_XATTR, SOURCE_XATTR } from "../../9p/interface/mod.ts";

/** Reads and changes the attributes of files, including the extended ones that the tree itself provides. */
export function attributeOperations(
  tree: MountTree,
  guard: Guard,
  gate: BorrowGate,
  reports: ChangeReports,
  unions: UnionWrites,
): Pick<FileServer<Node, Handle>, "getattr" | "setattr" | "statfs" | "getxattr" | "listxattr" | "setxattr"> {
  /** Changes the contents or attributes of a file, when no borrow is in the way. */
  function changeFile<T>(
    file: Backing,
    handle: Handle | undefined,
    call: RequestContext,
    act: () => MaybePromise<T>,
  ): MaybePromise<T> {
    return then(
      handle ? unions.checkOpen(file, handle, call) : unions.check(file, call),
      () => gate.change({ kind: "write", file, handle }, call, act),
    );
  }

  /** The node whose permissions apply to operations on this handle. */
  function openedNode(node: Node, handle: Handle | undefined): Node {
    const opened = handle && tree.backing(node, handle);
    return opened ? opened.mount.node(opened.inner) : node;
  }

  return {
    getattr: (node, handle, call) => tree.getattr(node, handle, call),

    setattr: (node, wanted, handle, call) =>
      then(guard.setattr(openedNode(node, handle), wanted, handle?.writes ?? false, call), (change) => {
        const file = tree.file(node, handle);
        const { mount, inner } = file;
        if (!mount.server.setattr) throw new NineError("EROFS", "The file server cannot change attributes");
        return afterwards(
          changeFile(
            file,
            handle,
            call,
            () => {
              if (change.size !== undefined) gate.locks?.checkContents(file, handle, call);
              return mount.server.setattr!(inner, change, innerHandle(handle), call);
            },
          ),
          () => reports.tell("setattr", node, undefined, call),
        );
      }),

    statfs: (node, call) => {
      if (!tree.backing(node, undefined)) return plainStatfs();
      return tree.askBacking(node, ({ mount, inner }) => mount.server.statfs?.(inner, call) ?? plainStatfs());
    },

    // As with stat(2), any user who can reach the file may read its identity. A sender of messages need not be a reader.
    getxattr: (node, name, call) => {
      if (name === IDENTITY_XATTR) return tree.identity(node, call);
      if (name === MOUNT_XATTR) return tree.mountOf(node, call);
      if (name === SOURCE_XATTR) {
        return tree.sourceMarks(tree.path(node), (tree.qid(node).type & Qt.DIR) !== 0)
          .then((marks) => new TextEncoder().encode(marks.join(" ")));
      }
      if (name === WATCHED_XATTR) return reports.watched(node, call);
      if (name === ACCESS_XATTR) {
        return then(guard.access(node, call), (bits) => new TextEncoder().encode(`${bits}`));
      }
      const isForSender = name === MESSAGES_XATTR && mayTakeMessages(tree.qid(node));
      return then(isForSender ? undefined : guard.xattr(node, name, Want.READ, call), () => {
        if (!tree.backing(node, undefined)) return noAttributes();
        return tree.askBacking(
          node,
          ({ mount, inner }) =>
            mount.server.getxattr ? mount.server.getxattr(inner, name, call) : noAttributes(),
        );
      });
    },

    listxattr: (node, call) => {
      guard.checkRules(node, "read", call);
      if (!tree.backing(node, undefined)) return [];
      return tree.askBacking(node, ({ mount, inner }) => mount.server.listxattr?.(inner, call) ?? []);
    },

    setxattr: (node, name, value, flags, call) =>
      then(guard.xattr(node, name, Want.WRITE, call), () => {
        if (name === IDENTITY_XATTR || name === WATCHED_XATTR) {
          throw new NineError("EPERM", `The attribute ${name} cannot be set`);
        }
        const { mount, inner } = tree.file(node, undefined);
        if (!mount.server.setxattr) {
          throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
        }
        return afterwards(
          changeFile(
            { mount, inner },
            undefined,
            call,
            () => mount.server.setxattr!(inner, name, value, flags, call),
          ),
          () => reports.tell("setattr", node, undefined, call),
        );
      }),
  };
}

function noAttributes(): never {
  throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
}
