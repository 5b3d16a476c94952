package io.flotilla.kafka.security;

import com.google.common.base.Splitter;
import io.flotilla.broker.request.security.PrincipalMapper;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Parses Kafka's two languages of mapping rules. An invalid rule throws IllegalArgumentException. */
public final class PrincipalRules {
    private PrincipalRules() {}

    /** @param rules ssl.principal.mapping.rules */
    public static PrincipalMapper forCertificates(String rules) {
        SslPrincipalMapper mapper = SslPrincipalMapper.fromRules(rules);
        return subject -> apply(() -> mapper.getName(subject));
    }

    /** @param rules sasl.kerberos.principal.to.local.rules, whose DEFAULT accepts only the default realm */
    public static PrincipalMapper forKerberos(String rules, String defaultRealm) {
        var namer = KerberosShortNamer.fromUnparsedRules(
                defaultRealm, Splitter.on(',').trimResults().splitToList(rules));
        return principal -> apply(() -> namer.shortName(KerberosName.parse(principal)));
    }

    private static Optional<String> apply(Callable<String> rules) {
        try {
            return Optional.of(rules.call());
        } catch (Exception e) { // unchecked if a replacement names a group that its pattern lacks
            return Optional.empty();
        }
    }
}
