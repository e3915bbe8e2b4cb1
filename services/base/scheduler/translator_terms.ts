import type { CallerTerms } from "../../../translators/engine/mod.ts";
import type { Dispatcher } from "./dispatcher.ts";

/** The translators' queue follows the same scheduler and the same accounts as requests. */
export function translatorTerms(dispatcher: Dispatcher): CallerTerms {
  const { accounts, clock } = dispatcher;
  const shareOf = (name: string) => dispatcher.shareOf(accounts.of(name));
  return {
    priority: (name) => dispatcher.classOf(shareOf(name)),
    refusal: (name) => shareOf(name).computeRefusal(clock.now()),
    charge: (name, ms) => shareOf(name).computed(ms, clock.now()),
  };
}
