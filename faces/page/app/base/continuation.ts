/** The question of a continued backup ends with two commands. In the web UI, buttons take their place. */
export function withoutCommands(question: string): string {
  return question.replace(/(?<=you decide): lux9 folder confirm .*/s, "");
}
