/** Strict parsing of configuration values. Must not know any specific key. */
@NullMarked
package io.flotilla.client.internal.config;

import org.jspecify.annotations.NullMarked;
