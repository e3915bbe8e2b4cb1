import { FORMING } from "./forming.ts";
import { testShort } from "../mesh_case.ts";

await testShort(FORMING);
