/**
 * The user's side of a job: a terminal, or the web UI. The jobs in this folder set up folders, backups and a mesh. They
 * hold every check, question and warning, so that both front ends have them. Some checks walk folders with blocking
 * calls, so a node runs a job in a Worker.
 */
export interface FrontEnd {
  /** A result. */
  print(line: string): void;
  /** A remark beside the results. */
  note(line: string): void;
  warn(message: string): void;
  /** If false, the job saves the work of measuring its progress. */
  readonly showsProgress: boolean;
  readonly progress: { begin(title: string): void; tell(detail: string): void; end(): void };
  /** Set in the web UI. A message then names a form instead of a command, and leaves out hints about flags. */
  readonly hasForms?: boolean;
  /** False for a script. */
  readonly canAsk: boolean;
  /** Ask before any change: the web UI throws here, and runs the job again once it has the answer. */
  saysYes(question: string): boolean;
  /** Runs `work` with a signal that the user can abort. The job then ends with `message`. */
  interruptible<T>(message: () => string, work: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** The command for this job with more options, to suggest in a message. */
  commandWith(...options: string[]): string;
}
