import { task } from "windrow";
import { DateTime } from "luxon";
export default task("run", () =>
  DateTime.fromISO("2026-03-08T02:00:00Z").setZone("America/New_York").plus({ days: 1 }).set({ hour: 9 }).toISO(),
);
