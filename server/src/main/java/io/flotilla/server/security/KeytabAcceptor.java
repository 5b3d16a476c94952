package io.flotilla.server.security;

import com.google.common.base.Throwables;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.KerberosAcceptor;
import io.flotilla.broker.request.security.PrincipalMapper;
import io.flotilla.kafka.security.KerberosJaas;
import io.flotilla.kafka.security.PrincipalRules;
import io.flotilla.server.config.SecurityConfig;
import java.io.File;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.kerberos.KeyTab;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/**
 * Accepts Kerberos tickets with the keys of a keytab. A broker needs no ticket of its own, so it never contacts the
 * KDC. The JDK reads the keytab again when its modification time changes. Thread-safe; holds nothing to close.
 */
public final class KeytabAcceptor implements KerberosAcceptor {
    private final KerberosPrincipal principal;
    private final String service;
    private final File file;
    private final KeyTab keytab;
    private final ParsedRules mappers;

    private KeytabAcceptor(SecurityConfig.Kerberos config) {
        KerberosJaas jaas = KerberosJaas.load(config.listener(), config.jaas().value());
        Optional<String> realm = defaultRealm();
        if (!jaas.principal().matches("[^/@]+/[^/@]+(@[^/@]+)" + (realm.isPresent() ? "?" : ""))) {
            throw new IllegalArgumentException("the principal " + jaas.principal() + " must be SERVICE/HOST@REALM");
        }
        this.principal = new KerberosPrincipal(jaas.principal());
        // As in Kafka, sasl.kerberos.service.name plays no part in accepting a ticket.
        this.service = jaas.principal().split("/", 2)[0];
        this.file = new File(jaas.keyTab().replaceFirst("(?i)^FILE:", "")).getAbsoluteFile();
        this.keytab = KeyTab.getInstance(principal, file);
        String defaultRealm = realm.orElse(principal.getRealm());
        this.mappers = new ParsedRules(rules -> PrincipalRules.forKerberos(rules, defaultRealm), config.rules());
    }

    /** Throws IllegalArgumentException if the JAAS configuration or the keytab cannot be used. */
    public static KerberosAcceptor open(SecurityConfig.Kerberos config) {
        try {
            var acceptor = new KeytabAcceptor(config);
            acceptor.newExchange().dispose();
            return acceptor;
        } catch (SaslException | IllegalArgumentException e) {
            throw new IllegalArgumentException("GSSAPI on listener " + config.listener() + ": " + e.getMessage(), e);
        }
    }

    /** That of krb5.conf, which the JDK exposes only by appending it to a name. */
    private static Optional<String> defaultRealm() {
        try {
            return Optional.of(new KerberosPrincipal("any").getRealm());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    @Override
    public SaslServer newExchange() throws SaslException {
        if (!file.canRead()) {
            throw new SaslException("the keytab " + file + " is missing, or user " + System.getProperty("user.name")
                    + " may not read it");
        }
        if (keytab.getKeys(principal).length == 0) {
            throw new SaslException("the keytab " + file + " has no usable key for " + principal
                    + "; 'klist -ke' lists its principals and encryption types");
        }
        // Without a host name the JDK takes the subject's only principal, and makes no DNS look-up.
        Callable<SaslServer> create =
                () -> Sasl.createSaslServer(Authenticator.GSSAPI, service, null, Map.of(), KeytabAcceptor::authorize);
        try {
            return Subject.callAs(new Subject(true, Set.of(principal), Set.of(), Set.of(keytab)), create);
        } catch (CompletionException e) {
            throw new SaslException(Throwables.getRootCause(e).getMessage(), e);
        }
    }

    /** As in Kafka, the ticket names the client, whichever authorization id it asks for. */
    private static void authorize(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof AuthorizeCallback request) {
                request.setAuthorized(true);
                request.setAuthorizedID(request.getAuthenticationID());
            }
        }
    }

    @Override
    public PrincipalMapper mapper(String rules) {
        return mappers.apply(rules);
    }
}
