import * as channels from "dc-browser";

export default { ...channels };
