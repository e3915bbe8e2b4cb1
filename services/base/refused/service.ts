import { createHash } from "node:crypto";
import { join } from "node:path";
import type { RefusedTexts } from "../../../lib/saves/mod.ts";
import { declareService } from "../../../node/service/declaration.ts";
import { isPresent } from "../../../os/mod.ts";
import { log } from "../log/service.ts";

const BYTES_MAX = 1024 ** 3;
/** The most files that `/status` names. */
const REPORTS_MAX = 10;

/** The texts in `/x/@refused`: saves that a view, `/policies` or `/agreed` has refused. */
export const refused = declareService({
  name: "refused",
  needs: { log },
  home: ["refused"],
  async start({ home }, { log }) {
    const folder = join(home, "refused");
    let loaded: RefusedTexts | undefined;

    async function texts(): Promise<RefusedTexts> {
      const { RefusedTexts }: typeof import("../../../lib/saves/mod.ts") = await import(
        import.meta.resolve("../../../lib/saves/mod.ts")
      );
      return loaded ??= new RefusedTexts(folder, {
        shownAt: "/x/@refused",
        bytesMax: BYTES_MAX,
        folderName: (user) => createHash("sha256").update(user).digest("hex").slice(0, 32),
      });
    }

    try {
      if (isPresent(folder)) await texts();
    } catch (thrown) {
      log.failure("refused", "/x/@refused", thrown);
    }
    return {
      texts,
      status() {
        const refusedSaves = loaded?.reports().slice(0, REPORTS_MAX) ?? [];
        return refusedSaves.length > 0 ? { refusedSaves } : {};
      },
    };
  },
});
