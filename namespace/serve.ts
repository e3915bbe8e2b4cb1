import { type FileServer, type MaybePromise, NineError, type RequestContext } from "../9p/mod.ts";
import type { BorrowGate } from "./borrow_gate.ts";
import type { Events } from "./events.ts";
import type { Guard } from "./guard.ts";
import { passing } from "./members.ts";
import type { Node } from "./node.ts";
import type { Sight } from "./sight.ts";
import { type MountTree, namesOf } from "./tree.ts";
import { UnionWrites } from "./operations/union_writes.ts";
import { ChangeReports } from "./change_reports.ts";
import type { Handle } from "./handle.ts";
import { openCloseOperations } from "./operations/open_close.ts";
import { contentOperations } from "./operations/contents.ts";
import { attributeOperations } from "./operations/attributes.ts";
import { entryOperations } from "./operations/entries.ts";

/**
 * The tree as a file server: each operation passes the guard, goes to the server behind it, and is reported
 * as an event. This file resolves paths; `operations/` has the rest. Every request passes through here, so an
 * operation returns a promise only if it has to wait.
 */
export function serve(
  tree: MountTree,
  guard: Guard,
  gate: BorrowGate,
  sight: Sight,
  events: Events,
): FileServer<Node, Handle> {
  const reports = new ChangeReports(tree, sight, events);
  const unions = new UnionWrites(tree, guard);

  /** Resolves `aname` as a path. Each step needs the same permission as in a walk (rule R11). */
  async function attach(aname: string, call: RequestContext): Promise<Node> {
    if (!aname.startsWith("/")) {
      throw new NineError(
        "ENOENT",
        `No tree ${JSON.stringify(aname)} is exported: an aname is an absolute path`,
      );
    }
    let node = tree.root.node;
    for (const name of namesOf(aname)) {
      if (name === "..") {
        await passing(tree.members(node), (member) => guard.walk(member, call));
        node = tree.parent(node);
      } else node = await walk(node, name, call);
    }
    guard.checkRules(node, "attach", call);
    return node;
  }

  function walk(dir: Node, name: string, call: RequestContext): MaybePromise<Node> {
    return tree.walk(tree.withPoint(dir, name), name, call, (member) => guard.walk(member, call));
  }

  return {
    attach: (aname, call) => attach(aname === "" ? "/" : aname, call),
    qid: (node) => tree.qid(node),
    name: (node) => tree.name(node),
    parent: (node) => tree.parent(node),
    walk,
    hold: (node) => node.point ? undefined : node.mount!.server.hold?.(node.inner!),
    drop: (node) => node.point ? undefined : node.mount!.server.drop?.(node.inner!),
    ...openCloseOperations(tree, guard, gate, events, reports, unions),
    ...contentOperations(tree, guard, gate, events, reports, unions),
    ...attributeOperations(tree, guard, gate, reports, unions),
    ...entryOperations(tree, guard, gate, events, reports, unions),
  };
}
