/**
 * Takes, expires and reads checkpoints. Must not know a node's configuration, or any store's API.
 * docs/design/remote-storage.md defines the terms.
 */
@NullMarked
package io.flotilla.broker.remote.backup;

import org.jspecify.annotations.NullMarked;
