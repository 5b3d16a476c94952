/** Measures how soon each kind of client resumes after a node stops responding. Uses only the public client APIs. */
@NullMarked
package io.flotilla.bench.silent;

import org.jspecify.annotations.NullMarked;
