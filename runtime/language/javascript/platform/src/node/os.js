// API clients put these in their User-Agent. They describe the sandbox, which has no operating system.
export default {
  EOL: "\n",
  arch: () => process.arch,
  platform: () => process.platform,
  release: () => process.version,
};
