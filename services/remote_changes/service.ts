import { FollowedChanges } from "../../mesh/remote_trees/events/mod.ts";
import { log } from "../base/log/service.ts";
import { declareService } from "../../node/service/declaration.ts";

/** Reports other nodes' changes in `/log/events`, under their local paths, while it has a reader. */
export const remoteChanges = declareService({
  name: "remote-changes",
  needs: { log },
  start({ namespace, servers, call }, { log }) {
    let followed: FollowedChanges | undefined;

    log.watched.subscribe((isWatched) => {
      followed?.close();
      followed = isWatched ? new FollowedChanges(namespace, call) : undefined;
      followed?.renew(servers.remotes);
    });
    servers.remotesChanged.subscribe(() => followed?.renew(servers.remotes));
    return { stop: () => followed?.close() };
  },
});
