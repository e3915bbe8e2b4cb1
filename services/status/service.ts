import { existsSync } from "node:fs";
import { DISK_FULL, roomAt } from "../../state/disk/mod.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { declareService, DESCRIPTION } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import type { RequestContext } from "../../9p/mod.ts";
import { isUnscopedOwner } from "../../node/users/mod.ts";

const FOR_OWNER = "only the node's owner sees the reason";
/** They name files, and quote the reasons of refusals. */
const OWNER_FIELDS = ["serverNotice", "kvNotice", "refusedSaves", "agreedConflicts"];

/** `/status`: the process, its listeners, what it holds, and whether its disk is full. */
export const status = declareService({
  name: "status",
  needs: { volumes },
  paths: { status: DESCRIPTION, "status.json": DESCRIPTION },
  start(node, { volumes: { volumes } }) {
    function now({ user }: RequestContext): Record<string, unknown> {
      const isFull = volumes.isAnyFull || existsSync(node.home) && roomAt(node.home).free === 0;
      const failing = volumes.withCacheError();
      const cache = `full or incomplete in ${failing.join(", ")}: see lux9 volume cache ${failing[0]}`;
      const own = node.status();
      if (!isUnscopedOwner(user)) { for (const field of OWNER_FIELDS) delete own[field]; }
      // These may quote a server's exception.
      if (own.serverTrouble && !isUnscopedOwner(user)) {
        own.serverTrouble = FOR_OWNER;
        if (own.mountTrouble) own.mountTrouble = FOR_OWNER;
      }
      return { ...own, ...isFull && { disk: DISK_FULL }, ...failing.length > 0 && { cache } };
    }
    return {
      files: {
        status: { text: (call) => statusText(now(call)) },
        "status.json": { text: (call) => jsonText(now(call)) },
      },
    };
  },
});
