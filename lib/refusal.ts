import { NineError } from "../os/mod.ts";

/** A job's refusal whose message is complete, so a command prints it without the errno. Names in it are not escaped yet. */
export class Refusal extends NineError {}
