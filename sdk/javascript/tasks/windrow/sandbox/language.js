// Parts of ECMAScript 2024 and 2025 that QuickJS does not have yet, and V8's captureStackTrace.

/** Adds methods that do not exist yet. */
function add(target, methods) {
  for (const name of Object.keys(methods)) {
    if (!(name in target))
      Object.defineProperty(target, name, { value: methods[name], writable: true, configurable: true });
  }
}

add(Error, {
  captureStackTrace(object) {
    const frames = new Error().stack.split("\n").slice(2);
    const stack = [Error.prototype.toString.call(object), ...frames].join("\n");
    Object.defineProperty(object, "stack", { value: stack, writable: true, configurable: true });
  },
});

add(Promise, {
  try(callback, ...args) {
    return new this((resolve) => resolve(callback(...args)));
  },
});

add(Array, {
  async fromAsync(source, map, self) {
    const list = [];
    let i = 0;
    for await (const value of typeof source[Symbol.asyncIterator] === "function" ||
    typeof source[Symbol.iterator] === "function"
      ? source
      : Array.from(source)) {
      list.push(map ? await map.call(self, value, i) : value);
      i++;
    }
    return list;
  },
});

add(Set.prototype, {
  union(other) {
    return new Set([...this, ...valuesOf(other)]);
  },
  intersection(other) {
    return new Set([...this].filter((value) => other.has(value)));
  },
  difference(other) {
    return new Set([...this].filter((value) => !other.has(value)));
  },
  symmetricDifference(other) {
    const result = new Set(this);
    for (const value of valuesOf(other)) this.has(value) ? result.delete(value) : result.add(value);
    return result;
  },
  isSubsetOf(other) {
    return [...this].every((value) => other.has(value));
  },
  isSupersetOf(other) {
    return [...valuesOf(other)].every((value) => this.has(value));
  },
  isDisjointFrom(other) {
    return ![...this].some((value) => other.has(value));
  },
});

function valuesOf(other) {
  return { [Symbol.iterator]: () => other.keys() };
}

const prototype = Object.getPrototypeOf(Object.getPrototypeOf([][Symbol.iterator]()));

if (!globalThis.Iterator) {
  const Iterator = function () {};
  Iterator.prototype = prototype;
  Iterator.from = (source) => {
    const iterator = source[Symbol.iterator]?.() ?? source;
    return iterator instanceof Iterator
      ? iterator
      : (function* () {
          yield* { [Symbol.iterator]: () => iterator };
        })();
  };
  add(globalThis, { Iterator });
}

add(prototype, {
  *map(callback) {
    let i = 0;
    for (const value of this) yield callback(value, i++);
  },
  *filter(callback) {
    let i = 0;
    for (const value of this) if (callback(value, i++)) yield value;
  },
  *take(count) {
    if (count > 0)
      for (const value of this) {
        yield value;
        if (--count <= 0) return;
      }
  },
  *drop(count) {
    for (const value of this) if (count-- <= 0) yield value;
  },
  *flatMap(callback) {
    let i = 0;
    for (const value of this) yield* callback(value, i++);
  },
  reduce(callback, ...start) {
    let i = 0,
      sum = start[0],
      empty = !start.length;
    for (const value of this) {
      sum = empty ? value : callback(sum, value, i);
      empty = false;
      i++;
    }
    if (empty) throw new TypeError("Reduce of a done iterator with no initial value");
    return sum;
  },
  toArray() {
    return [...this];
  },
  forEach(callback) {
    let i = 0;
    for (const value of this) callback(value, i++);
  },
  some(callback) {
    let i = 0;
    for (const value of this) if (callback(value, i++)) return true;
    return false;
  },
  every(callback) {
    let i = 0;
    for (const value of this) if (!callback(value, i++)) return false;
    return true;
  },
  find(callback) {
    let i = 0;
    for (const value of this) if (callback(value, i++)) return value;
  },
});

add(Symbol, { dispose: Symbol.for("Symbol.dispose"), asyncDispose: Symbol.for("Symbol.asyncDispose") });

// QuickJS frees the target of a WeakRef at once, although the standard keeps it until the current job ends. fetch
// would lose its response. The standard also allows never collecting a target, which suits a short-lived sandbox.
globalThis.WeakRef = class WeakRef {
  #target;
  constructor(target) {
    this.#target = target;
  }
  deref() {
    return this.#target;
  }
};

// QuickJS does not remember the last match, and these would be undefined.
for (const name of "$1 $2 $3 $4 $5 $6 $7 $8 $9 $_ $& $+ $` $' input lastMatch lastParen leftContext rightContext".split(
  " ",
)) {
  const get = () => {
    throw new Error(`RegExp.${name} is not supported in Windrow: use the result of exec or match`);
  };
  Object.defineProperty(RegExp, name, { get, configurable: true });
}

// V8 adds the name of the time zone.
for (const name of ["toString", "toTimeString"]) {
  const original = Date.prototype[name];
  Date.prototype[name] = function () {
    return original.call(this).replace(/GMT\+0000$/, "$& (Coordinated Universal Time)");
  };
}
