import { interopTest } from "../interop/interop_test_case.ts";
import { networkMissing } from "./network.ts";

/** A test with real nodes in a network of their own. Its test file runs the short form, and `deno task suite mesh-lab` the long one. */
export interface MeshCase {
  readonly name: string;
  /** It puts a delay into links. */
  readonly delays?: boolean;
  run(form: Form): Promise<void>;
}

export interface Form {
  readonly isLong: boolean;
  /** Tells a figure that was measured. */
  tell(figure: string): void;
}

export async function testShort(cases: readonly MeshCase[]): Promise<void> {
  for (const { name, delays, run } of cases) {
    const tell = (figure: string) => console.log(`  ${figure}`);
    interopTest(name, await networkMissing({ delay: delays }), () => run({ isLong: false, tell }));
  }
}
