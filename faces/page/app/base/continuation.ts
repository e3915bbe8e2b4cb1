/** The questions about a continued backup and about old files end with commands. In the web UI, buttons take their place. */
export function withoutCommands(question: string): string {
  return question.replace(/(?<=you decide): lux9 folder confirm .*/s, "").replace(
    /\. Delete them here\b.*/s,
    "",
  );
}
