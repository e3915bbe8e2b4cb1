import { testTour } from "./tours.ts";

testTour("outcomes", ["desktop"]);
