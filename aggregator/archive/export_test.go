package archive

// MaxCached is the number of entries that an archive caches.
const MaxCached = maxCached
