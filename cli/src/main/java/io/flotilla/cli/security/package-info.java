/** The commands that manage ACLs and users. Must not take a password as an argument, or print one. */
@NullMarked
package io.flotilla.cli.security;

import org.jspecify.annotations.NullMarked;
