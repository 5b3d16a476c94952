/** Reads tiered records through a cache on the local disk. Knows no protocol, and never touches a partition's log. */
@NullMarked
package io.flotilla.broker.remote.read;

import org.jspecify.annotations.NullMarked;
