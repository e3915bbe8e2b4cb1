import { z } from "zod";
import { ignoreErrno, joinPath, NineError, replaceFile } from "../../os/mod.ts";

const Choice = z.object({
  time: z.string(),
  request: z.string(),
  /** Of the request. They hold no names, so the choice also counts for other files. */
  traits: z.array(z.string()),
  intent: z.string(),
  command: z.string(),
});

/** A plan that the user picked for a request. */
export type Choice = z.infer<typeof Choice>;

const CHOICES_MAX = 500;

/** The remembered choices of a home's owner, oldest first. */
export async function readChoices(home: string): Promise<Choice[]> {
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(fileIn(home)));
  try {
    return Choice.array().max(CHOICES_MAX).parse(JSON.parse(text ?? "[]"));
  } catch {
    throw new NineError("EINVAL", `${fileIn(home)} is damaged: lux9 ask --forget erases it`);
  }
}

/** It replaces an earlier choice for a request with the same traits. */
export async function rememberChoice(home: string, choice: Choice): Promise<void> {
  const others = (await readChoices(home)).filter(({ traits }) => traits.join() !== choice.traits.join());
  await replaceFile(fileIn(home), JSON.stringify([...others, choice].slice(-CHOICES_MAX)));
}

export async function forgetChoices(home: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(fileIn(home)));
}

function fileIn(home: string): string {
  return joinPath(home, "ask", "choices.json");
}
