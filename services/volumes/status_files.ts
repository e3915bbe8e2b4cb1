import { NineError } from "../../9p/mod.ts";
import { answerQuery } from "./control_lines.ts";
import type { Volumes } from "./volumes.ts";
import type { Service } from "../../node/service/declaration.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { isOwnerByName } from "../../node/users/mod.ts";
import type { MountPoints } from "./mount_points.ts";
import { splitLines } from "../../lib/text/words.ts";

/** The files that describe the volumes: `/volumes`, `/volumes.json` and, for the owner, `/volumes.query`. */
export function statusFiles(
  volumes: Volumes,
  mounts: Pick<MountPoints, "placesOf">,
  owner: string,
): Service["files"] {
  async function status(): Promise<Record<string, unknown>[]> {
    return (await volumes.status()).map(({ name, ...rest }) => ({
      name,
      at: mounts.placesOf(String(name)),
      ...rest,
    }));
  }

  return {
    volumes: { text: async () => (await status()).map((one) => statusText(one)).join("\n") },
    "volumes.json": { text: async () => jsonText(await status()) },
    "volumes.query": {
      mode: 0o600,
      isListed: false,
      splitLines,
      async answer(line, { user }) {
        // The answers name every file that a volume ever had, whatever the policies say of it.
        if (!isOwnerByName(user, owner)) {
          throw new NineError("EACCES", `Only ${owner} may ask what the volumes hold`);
        }
        return jsonText(await answerQuery(volumes, line));
      },
    },
  };
}
