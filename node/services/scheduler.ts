import { Accounts, type Job, reasonOf } from "../../9p/mod.ts";
import type { Dispatcher } from "../scheduler/mod.ts";
import { declareService } from "./service.ts";

const load = (): Promise<typeof import("../scheduler/mod.ts")> =>
  import(import.meta.resolve("../scheduler/mod.ts"));

/** Keeps the users' accounts, and decides in which order their requests start. */
export const scheduler = declareService({
  name: "scheduler",
  start({ paths }) {
    let loading: Promise<Dispatcher> | undefined;
    let trouble: string | undefined;
    const accounts = new Accounts(() => dispatcher().catch((thrown) => trouble = reasonOf(thrown)));
    const dispatcher = (): Promise<Dispatcher> =>
      loading ??= load().then(({ Dispatcher }) => accounts.gate = new Dispatcher(accounts, isExempt));

    /** No limit keeps the owner from the files that lift it, or that show and stop the node. */
    function isExempt(job: Job): boolean {
      if (job.user?.standing !== "owner" || job.user.scopes !== undefined) return false;
      const top = job.path()?.split("/")[1];
      return top === "" || top !== undefined && paths.of(top)?.kind === "control";
    }

    return {
      accounts,
      dispatcher,
      translatorTerms: async () => (await load()).translatorTerms(await dispatcher()),
      status: () => trouble === undefined ? {} : { schedulerTrouble: trouble },
      stop: async () => void await loading?.catch(() => {}),
    };
  },
});
