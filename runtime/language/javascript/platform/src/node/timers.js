export default { setTimeout, setInterval, setImmediate, clearTimeout, clearInterval, clearImmediate };
