import { FAULTS } from "./faults.ts";
import { testShort } from "./mesh_case.ts";
import { withSlow } from "../support/form.ts";

await testShort(withSlow(FAULTS.slice(0, 1), FAULTS.slice(1)));
