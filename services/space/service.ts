import { declareService } from "../../node/service/declaration.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { mesh } from "../mesh/service.ts";
import { volumes } from "../volumes/service.ts";
import { splitLines } from "../../lib/text/words.ts";

const load = (): Promise<typeof import("./size_answers.ts")> =>
  import(import.meta.resolve("./size_answers.ts"));

/** The most questions of members that are answered at once. Each walks a volume's index. */
const ANSWERS_MAX = 4;

/** `/volumes.size`: the size of a volume here or on another node, so that a command can check for space before it copies. */
export const space = declareService({
  name: "space",
  needs: { mesh, volumes },
  paths: { "volumes.size": { kind: "control" } },
  streams: { size: /^\w{1,64}$/ },
  start(_node, { mesh, volumes: { volumes } }) {
    let answers = 0;
    mesh.accept("size", async (duplex, member, share) => {
      const name = mesh.running?.settings.copies[share]?.name;
      const copy = name === undefined ? undefined : mesh.copyOf(name);
      if (!copy?.mayHave(member.key) || answers === ANSWERS_MAX) return duplex.close();
      answers++;
      try {
        await (await load()).answerMember(duplex, copy.store);
      } finally {
        answers--;
      }
    });
    return {
      files: {
        "volumes.size": {
          mode: 0o600,
          isListed: false,
          splitLines,
          async answer(line, call) {
            requireUnscopedOwner(call);
            const host = { mesh: mesh.running, store: (name: string) => volumes.store(name) };
            return `${JSON.stringify(await (await load()).answerLine(host, line, call.signal) ?? null)}\n`;
          },
        },
      },
    };
  },
});
