import { NineError } from "../../../os/mod.ts";

/** A failure that follows from the module and its input alone. Running it on another node would not help. */
export class ModuleFailure extends NineError {}
