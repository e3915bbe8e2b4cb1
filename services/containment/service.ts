import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { OwnFiles } from "./own_files.ts";
import { Places } from "./places.ts";
import { RecipeApprovals } from "./recipe_approvals.ts";
import { LinkJudge } from "./link_judge.ts";

/** Keeps the symlinks and recipes that other nodes may have written from reaching this node's other files. */
export const containment = declareService({
  name: "containment",
  needs: { volumes },
  home: ["containment.d"],
  start(node, { volumes: { volumes } }) {
    const own = new OwnFiles(`${node.home}/containment.d/own.json`);
    const places = new Places({
      namespace: node.namespace,
      writableExports: () => (node.config.export ?? []).filter(({ write }) => write).map(({ path }) => path),
      isShared: (volume) => volumes.isShared(volume),
      authorshipOf: (volume, file) => volumes.authorshipOf(volume, file),
    });
    return {
      links: new LinkJudge(places, own, (user) => node.users.principals.uid(user)),
      recipes: new RecipeApprovals(places, own, node.namespace),
      stop: () => own.saved(),
    };
  },
});
