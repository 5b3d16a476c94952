/**
 * An example that copies records into a database exactly once. Uses only the public client; no other module depends on
 * it.
 */
@NullMarked
package io.flotilla.example;

import org.jspecify.annotations.NullMarked;
