/** Authentication, ACL decisions, quotas and the audit log. Knows no wire protocol. */
@NullMarked
package io.flotilla.broker.request.security;

import org.jspecify.annotations.NullMarked;
