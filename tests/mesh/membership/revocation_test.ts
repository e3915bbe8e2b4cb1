import { testShort } from "../mesh_case.ts";
import { REVOCATION } from "./revocation.ts";
import { withSlow } from "../../support/form.ts";

await testShort(withSlow(REVOCATION.slice(0, 1), REVOCATION.slice(1)));
