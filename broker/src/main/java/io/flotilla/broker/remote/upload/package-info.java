/** Uploads and expires the records of tiered partitions, on their leaders. Must not know how manifests are stored. */
@NullMarked
package io.flotilla.broker.remote.upload;

import org.jspecify.annotations.NullMarked;
