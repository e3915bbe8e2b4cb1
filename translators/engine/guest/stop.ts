import { WasiStop } from "../../wasi/mod.ts";
import type { FailureReason } from "../run.ts";

/** Thrown in a host call or an epoch callback to end the run instead of returning an errno. */
export class RunStop extends WasiStop {
  override readonly name = "RunStop";

  constructor(readonly reason: FailureReason, message: string) {
    super(message);
  }
}
