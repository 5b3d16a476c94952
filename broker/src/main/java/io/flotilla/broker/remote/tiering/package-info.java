/**
 * Uploads, expires and reads the records of tiered partitions. Must not know the backup, or how manifests are stored.
 * docs/design/remote-storage.md defines the terms.
 */
@NullMarked
package io.flotilla.broker.remote.tiering;

import org.jspecify.annotations.NullMarked;
