import { NineError } from "../../../os/mod.ts";
import type { Allowance } from "../schema/allow.ts";
import { editedMap } from "./map.ts";

/** Rights to take away. An empty list stands for all of its kind. */
export interface Withdrawal {
  readonly net?: readonly string[];
  readonly listen?: readonly string[];
  readonly cpu?: boolean;
  readonly dev?: readonly string[];
}

/** The text of a `lux9.yaml` in which a node has these rights too. */
export function grantedIn(text: string, node: string, more: Allowance): string {
  const union = (old: string[] = [], added: string[] = []) => [...new Set([...old, ...added])];
  return edited(text, node, (old) => ({
    net: union(old.net, more.net),
    listen: union(old.listen, more.listen),
    cpu: more.cpu || old.cpu,
    dev: { ...old.dev, ...more.dev },
  }));
}

/** The text without these rights of a node. Throws ENOENT for one that it does not have, if `mustHave`. */
export function withdrawnIn(text: string, node: string, less: Withdrawal, mustHave = true): string {
  const absent = (right: string, present: readonly string[] = []) =>
    new NineError(
      "ENOENT",
      `${node} is not allowed ${right}${present.length > 0 ? `, but ${present.join(", ")}` : ""}: ` +
        "lux9 mesh allowed lists the rights",
    );
  function without(kind: "net" | "listen" | "dev", present: readonly string[] = []): string[] {
    const taken = less[kind];
    if (taken === undefined) return [...present];
    const missing = present.length === 0 ? taken[0] ?? "" : taken.find((one) => !present.includes(one));
    if (mustHave && missing !== undefined) throw absent(`--${kind} ${missing}`.trimEnd(), present);
    return taken.length === 0 ? [] : present.filter((one) => !taken.includes(one));
  }
  return edited(text, node, ({ net, listen, cpu, dev = {} }) => {
    if (mustHave && less.cpu && !cpu) throw absent("--cpu");
    return {
      net: without("net", net),
      listen: without("listen", listen),
      cpu: cpu && !less.cpu,
      dev: Object.fromEntries(without("dev", Object.keys(dev)).map((name) => [name, dev[name]])),
    };
  });
}

function edited(text: string, node: string, change: (old: Allowance) => Allowance): string {
  const { document, map: all, result } = editedMap(text, "allow");
  const before = all.toJS(document);
  const rights = Object.entries(change(Object.hasOwn(before, node) ? before[node] : {}))
    .filter(([, value]) => value === true || value && Object.keys(value).length > 0);
  if (rights.length === 0) all.delete(node);
  else all.set(document.createNode(node), document.createNode(Object.fromEntries(rights), { flow: true }));
  return result();
}
