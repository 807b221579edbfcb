package taskmeta

// SeriesLabel has the same value in all attempts of one command of a service. An agent keeps only the sandboxes of the last few.
const SeriesLabel = "proffer/series"
