package taskmeta

// MaxCachedFrameworks is how many descriptions of frameworks a master may ask an agent to cache. Both rely on this number.
const MaxCachedFrameworks = 256
