import type { Duplex } from "../../../9p/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { Channel, REQUEST, type Request } from "./channel.ts";
import { listSizes, type VaultStore } from "./vault_store.ts";

/** The client's present right to a folder. It is asked for each request, so a revocation holds at once. A guest only reads. */
export type AccessTo = (folder: string) => "read" | "write" | "guest" | undefined;

/** Serves a vault to one member until the stream ends, and closes both. */
export async function serveStore(
  duplex: Duplex,
  store: VaultStore,
  accessTo: AccessTo,
  bytesPerSecond: () => number | undefined = () => undefined,
): Promise<void> {
  const channel = new Channel(duplex, bytesPerSecond);
  let locked = "";
  const names = (all: string[]) => new TextEncoder().encode(all.join(" "));

  function check(folder: string, use: "read" | "write"): void {
    const access = accessTo(folder);
    if (access === "write" || access === use) return;
    if (access === "guest") {
      if (use === "read") return;
      throw new NineError(
        "EACCES",
        "The vault lets a guest only read, and members store the guest's changes: run this on a member",
      );
    }
    throw new NineError(
      "EACCES",
      `The vault does not let this node ${use} the volume: see lux9 mesh status there`,
    );
  }

  async function answer(request: Request, data: Uint8Array): Promise<Uint8Array | void> {
    switch (request.do) {
      case "folders":
        return names((await store.folders()).filter((folder) => accessTo(folder) !== undefined));
      case "heads":
        check(request.name, "read");
        return names(await store.heads(request.name));
      case "lock": {
        const { mode } = request;
        check(request.name, mode === "read" || mode === "peek" ? "read" : "write");
        await store.lock(request.name, mode);
        locked = request.name;
        return;
      }
      case "list":
        check(locked, "read");
        if (!request.withSizes) return names(await store.list(request.name));
        return names(
          Array.from(await listSizes(store, request.name), ([name, bytes]) => `${name}:${bytes ?? ""}`),
        );
      case "get":
        check(locked, "read");
        return await store.get(request.name);
    }
    check(locked, "write");
    if (request.do === "put") return await store.put(request.name, data);
    return await (request.do === "remove" ? store.remove(request.name) : store.drop());
  }

  try {
    for (;;) {
      const { message, data } = await channel.receive(REQUEST);
      await answer(message, data).then(
        (bytes) => channel.send({ isMissing: bytes === undefined }, bytes ?? undefined),
        (thrown) =>
          channel.send({ failed: { errno: errnoOf(thrown), reason: reasonOf(thrown).slice(0, 1000) } }),
      );
    }
  } catch {
    // The client has gone or broke the protocol, and reports that itself.
  } finally {
    channel.close();
    store.close();
  }
}
