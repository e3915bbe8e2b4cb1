import { testTour } from "./tours.ts";

testTour("the overview");
