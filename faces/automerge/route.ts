import type { Hono } from "hono";
import { NineError, O, reasonOf } from "../../9p/mod.ts";
import { SYNC_FILE } from "../../lib/io/sync_frames.ts";
import { Tokens } from "../access/mod.ts";
import { documentServerAt } from "../client/documents/mod.ts";
import { faceApp, type FaceEnv, type FaceNode, HttpError } from "../http/mod.ts";
import { relay } from "./relay.ts";

/** A client reads by sending messages, which its link's maker may have no right to write. So the stream is opened as the owner. */
export function automerge(node: FaceNode): Hono<FaceEnv> {
  const links = new Tokens(node.folder, "links");
  return faceApp().get("/automerge/*", async ({ req, env: { caller } }) => {
    if (req.header("upgrade")?.toLowerCase() !== "websocket") {
      throw new HttpError(
        426,
        "EINVAL",
        "This link is for automerge-repo's WebSocketClientAdapter. A proxy must pass WebSockets on",
      );
    }
    const { server, folder } = caller.token.documents!;
    await using opened = new AsyncDisposableStack();
    const tree = opened.use(await node.connectAsOwner());
    if (await documentServerAt(tree, folder) !== server) {
      throw new NineError("ENOENT", "The server of this link's documents was moved or removed");
    }
    const stream = await tree.open(`/srv/${server}/${SYNC_FILE}`, O.RDWR);
    const { socket, response } = upgrade(req.raw);
    const kept = opened.move();
    relay(socket, stream, caller, links).finally(() => kept.disposeAsync());
    return response;
  });
}

function upgrade(request: Request): Deno.WebSocketUpgrade {
  try {
    // Deno's timeout counts only whole messages, so it would cut a slow link in the middle of a large one. The server sends
    // keep-alive messages instead, and TCP ends a connection that no longer acknowledges them.
    return Deno.upgradeWebSocket(request, { idleTimeout: 0 });
  } catch (thrown) {
    throw new NineError("EINVAL", reasonOf(thrown));
  }
}
