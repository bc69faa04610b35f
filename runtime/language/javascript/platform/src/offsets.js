// Checks the arguments of methods such as Buffer's readUIntBE.

function inRange(name, value, low, high) {
  if (typeof value !== "number")
    throw Object.assign(new TypeError(`${name} must be a number`), { code: "ERR_INVALID_ARG_TYPE" });
  if (!Number.isInteger(value) || value < low || value > high)
    throw Object.assign(new RangeError(`${name} is out of range: ${value}`), { code: "ERR_OUT_OF_RANGE" });
  return value;
}

export const toOffset = (offset = 0) => inRange("offset", offset, 0, 2 ** 32 - 1);
export const toWidth = (byteLength) => inRange("byteLength", byteLength, 1, 6);
