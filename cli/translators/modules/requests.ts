import { visible } from "../../base/output.ts";

/** Describes a capability. An unknown one is shown unchanged. */
export function requestText(request: { readonly read: string }): string {
  const { read, ...more } = request;
  const rest = Object.keys(more).length === 0 ? "" : `, ${visible(JSON.stringify(more))}`;
  return `to read ${visible(read)} in the tree, with the permissions of the user who reads its output${rest}`;
}
