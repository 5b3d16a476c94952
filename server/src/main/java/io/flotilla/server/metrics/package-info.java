/**
 * Prometheus metrics: groups that are read at each scrape, and cheap counters for the data path. This is the only
 * package that imports the metrics library. It knows a node's components, but not how they are wired.
 */
@NullMarked
package io.flotilla.server.metrics;

import org.jspecify.annotations.NullMarked;
