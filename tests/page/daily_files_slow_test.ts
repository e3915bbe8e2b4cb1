import { testTour } from "./tours.ts";

testTour("daily files");
testTour("photos");
