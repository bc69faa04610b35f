import { task } from "windrow";
import dayjs from "dayjs";
import utc from "dayjs/plugin/utc.js";
import timezone from "dayjs/plugin/timezone.js";
dayjs.extend(utc);
dayjs.extend(timezone);
export default task("run", () => [
  dayjs("2026-07-01T02:00:00Z").tz("America/New_York").format(),
  (1234.5).toLocaleString("en-US", { style: "currency", currency: "USD" }),
]);
