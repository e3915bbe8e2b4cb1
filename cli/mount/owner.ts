import type { Address } from "../../9p/mod.ts";
import { statIfThere } from "../../os/mod.ts";

/** The user whom a mount is for. Root mounts another user's socket for that user. */
export function ownerOf(address: Address): { uid: number; gid: number } {
  const socket = Deno.uid() === 0 && address.net === "unix" ? statIfThere(address.path) : undefined;
  return { uid: socket?.uid ?? Deno.uid()!, gid: socket?.gid ?? Deno.gid()! };
}
