import both from "both";
import data from "./data.json" with { type: "json" };
import old, { value } from "old";
import { own } from "both/own";

const later = await Promise.resolve(data.list.length);

export const check = () => [both.kind, `value of ${old.name}`, later, own];
if (value !== "browser") throw new Error(value);
