/** Local nodes and clusters, shared with Flotilla's process tests. Not public API, and independent of JUnit. */
@NullMarked
package io.flotilla.testkit.internal;

import org.jspecify.annotations.NullMarked;
