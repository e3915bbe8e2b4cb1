import { visible } from "../../lib/text/escape.ts";
import { Exit } from "../../os/mod.ts";
import type { FrontEnd } from "../jobs/front_end.ts";
import { commandOf } from "./form_text.ts";
import type { Question, Report, Run } from "./messages.ts";

/** Ends a run that needs the user's answer. */
export class Unanswered extends Error {
  constructor(readonly question: Question) {
    super("The job needs an answer");
  }
}

/** Turns a job's output into reports for the web UI. */
export class WebFrontEnd implements FrontEnd {
  readonly showsProgress = true;
  readonly canAsk = true;
  readonly hasForms = true;
  readonly progress = {
    begin: (): void => this.progress.end(),
    tell: (progress: string): void => this.report({ progress }),
    end: (): void => this.report({ progress: undefined }),
  };
  /** Does what ^C does in a terminal. */
  interrupt = (): void => {};

  constructor(readonly run: Run, readonly report: (report: Report) => void) {}

  print(text: string): void {
    this.report({ line: { level: "result", text } });
  }

  note(text: string): void {
    this.report({ line: { level: "note", text } });
  }

  warn(text: string): void {
    this.report({ line: { level: "warning", text } });
  }

  saysYes(question: string): boolean {
    const answer = this.run.answers.get(question);
    if (answer === undefined) throw new Unanswered({ question });
    return answer;
  }

  /** Ends the job unless the user agrees. The question's last line is the one that they answer. */
  confirm(question: string): void {
    if (!this.saysYes(question.split("\n").map(visible).join("\n"))) {
      throw new Exit("interrupted", "Nothing was changed");
    }
  }

  /** Returns the key that the user has saved. Until there is one, it ends the run and offers `text`, so a closed tab loses no key. */
  savedKey(text: string, command: string): string {
    if (this.run.savedKey === undefined) throw new Unanswered({ key: { text, command } });
    return this.run.savedKey;
  }

  async interruptible<T>(message: () => string, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const aborter = new AbortController();
    this.interrupt = () => aborter.abort(new Exit("interrupted", message()));
    this.report({ canStop: true });
    try {
      return await work(aborter.signal);
    } catch (thrown) {
      aborter.signal.throwIfAborted();
      throw thrown;
    } finally {
      this.report({ canStop: false });
    }
  }

  commandWith(...options: string[]): string {
    return [commandOf(this.run.form, this.run.home), ...options].join(" ");
  }
}
