package io.flotilla.broker.request.security;

import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/** Checks the Kerberos tickets of one listener, and maps their principals. Thread-safe. */
public interface KerberosAcceptor {
    /** Starts a GSSAPI exchange, whose authorization id will be the client's principal. Both block on the keytab. */
    SaslServer newExchange() throws SaslException;

    /** @param rules sasl.kerberos.principal.to.local.rules */
    PrincipalMapper mapper(String rules);
}
