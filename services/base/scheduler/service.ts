import { BORROWS_CTL_PATH } from "../../../9p/client_only.ts";
import { Accounts, type Job, reasonOf } from "../../../9p/mod.ts";
import type { Dispatcher } from "./mod.ts";
import { declareService } from "../../../node/service/declaration.ts";
import { isUnscopedOwner } from "../../../node/users/mod.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** The node's own files in which a read may wait. `/n` and `/sync` carry the contents of files, so limits hold there. */
const OWN_STREAMS = ["borrows", "log", "mesh"];

/** Keeps the users' accounts, and decides in which order their requests start. */
export const scheduler = declareService({
  name: "scheduler",
  start({ paths }) {
    let loading: Promise<Dispatcher> | undefined;
    let error: string | undefined;
    const accounts = new Accounts(() => dispatcher().catch((thrown) => error = reasonOf(thrown)));
    const dispatcher = (): Promise<Dispatcher> =>
      loading ??= load().then(({ Dispatcher }) => accounts.gate = new Dispatcher(accounts, isExempt));

    /** No limit keeps the owner from the files that lift it, or that show and stop the node. */
    function isExempt(job: Job): boolean {
      if (!job.user || !isUnscopedOwner(job.user)) return keepsBorrow(job);
      const top = job.path()?.split("/")[1];
      if (top === undefined) return false;
      return top === "" || paths.of(top)?.kind === "control" ||
        OWN_STREAMS.includes(top) && paths.isControl(top);
    }

    return {
      accounts,
      dispatcher,
      translatorTerms: async () => (await load()).translatorTerms(await dispatcher()),
      status: () => error === undefined ? {} : { schedulerTrouble: error },
      stop: async () => void await loading?.catch(() => {}),
    };
  },
});

/** Behind its user's large writes, a holder would lose the borrow. Asking for one costs work, and stays limited. */
function keepsBorrow(job: Job): boolean {
  const isUpkeep = job.name === "Tread" ||
    job.bytes <= "release\n".length && /^(renew|release)\n?$/.test(String.fromCharCode(...job.data ?? []));
  return isUpkeep && job.path() === BORROWS_CTL_PATH;
}
