/** A command in a ```console block of a page, and the output that the page shows for it. */
export interface Step {
  readonly command: string;
  readonly expected: string;
  readonly line: number;
  /** The machine that is meant, where the prompt names one: `alpha$ `. */
  readonly host?: string;
}

const PROMPT = /^([a-z]*)\$ (.*)$/;

/** The sessions of a Markdown page: one list of steps a block. `$ ` starts a command, and `> ` goes on with it. */
export function sessionsOf(markdown: string): Step[][] {
  const sessions: Step[][] = [];
  let steps: Step[] | undefined;
  markdown.split("\n").forEach((line, i) => {
    const [, host, command] = PROMPT.exec(line) ?? [];
    if (line === "```console") sessions.push(steps = []);
    else if (line.startsWith("```")) steps = undefined;
    else if (command !== undefined) {
      steps?.push({ command, expected: "", line: i + 1, ...host === "" ? {} : { host } });
    } else if (steps && steps.length > 0) {
      const last = steps[steps.length - 1];
      const goesOn = last.expected === "" && /^>( |$)/.test(line);
      steps[steps.length - 1] = goesOn
        ? { ...last, command: `${last.command}\n${line.slice(2)}` }
        : { ...last, expected: `${last.expected}${line}\n` };
    }
  });
  return sessions;
}
