import { testTour } from "./tours.ts";

testTour("basics");
testTour("sessions", ["phone"]);
