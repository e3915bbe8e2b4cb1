import type { FrontEnd } from "../front_end.ts";

/** A silent front end that gives one answer to all questions, and notes them. Without an answer it is a script. */
export function scriptedFrontEnd(answer?: boolean): FrontEnd & { readonly questions: string[] } {
  const questions: string[] = [];
  const ignore = (): void => {};
  return {
    questions,
    print: ignore,
    note: ignore,
    warn: ignore,
    showsProgress: false,
    progress: { begin: ignore, tell: ignore, end: ignore },
    canAsk: answer !== undefined,
    saysYes(question) {
      questions.push(question);
      return answer === true;
    },
    interruptible: (_, work) => work(new AbortController().signal),
    commandWith: (...options) => ["lux9", "…", ...options].join(" "),
  };
}
