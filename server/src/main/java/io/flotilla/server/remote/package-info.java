/** The real object stores: a directory, and S3. Must not know what the objects hold. */
@NullMarked
package io.flotilla.server.remote;

import org.jspecify.annotations.NullMarked;
