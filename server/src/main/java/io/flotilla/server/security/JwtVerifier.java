package io.flotilla.server.security;

import com.google.common.base.Strings;
import com.google.common.collect.Sets;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.flotilla.broker.security.Authenticator;
import io.flotilla.broker.security.TokenVerifier;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.server.config.SecurityConfig;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies signed JWTs against a JWKS, which is cached for 5 minutes and fetched again for an unknown key id. */
final class JwtVerifier implements TokenVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(JwtVerifier.class);
    private static final int TIMEOUT_MS = 3_000;
    private static final int JWKS_BYTES_MAX = 1 << 20;
    private static final int USER_CHARS_MAX = 250;

    private final SecurityConfig.Jwks settings;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

    JwtVerifier(SecurityConfig.Jwks settings) throws IOException {
        this.settings = settings;
        var keys = JWKSourceBuilder.<SecurityContext>create(
                        URI.create(settings.url()).toURL(),
                        new DefaultResourceRetriever(TIMEOUT_MS, TIMEOUT_MS, JWKS_BYTES_MAX))
                .refreshAheadCache(false)
                .outageTolerant(true)
                .build();
        // No shared secrets: a public key must never be taken for one.
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(Sets.union(JWSAlgorithm.Family.RSA, JWSAlgorithm.Family.EC), keys));
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        var claims = new DefaultJWTClaimsVerifier<SecurityContext>(
                new HashSet<>(settings.audiences()),
                new JWTClaimsSet.Builder().issuer(settings.issuer()).build(),
                new HashSet<>(List.of("exp", settings.userClaim())),
                null);
        claims.setMaxClockSkew(settings.clockSkewSeconds());
        processor.setJWTClaimsSetVerifier(claims);
    }

    @Override
    @SuppressWarnings("JavaUtilDate") // the type of the library's API
    public Claims verify(String token) {
        try {
            if (!(JWTParser.parse(token) instanceof SignedJWT signed)) {
                throw Authenticator.failed("the token is not signed");
            }
            JWTClaimsSet claims = processor.process(signed, null);
            String user = Strings.nullToEmpty(claims.getStringClaim(settings.userClaim()));
            if (user.isEmpty() || user.length() > USER_CHARS_MAX) {
                throw Authenticator.failed(
                        "the token's " + settings.userClaim() + " must have 1 to " + USER_CHARS_MAX + " characters");
            }
            return new Claims(
                    user,
                    claims.getExpirationTime().getTime() + TimeUnit.SECONDS.toMillis(settings.clockSkewSeconds()));
        } catch (ParseException e) {
            throw Authenticator.failed("the token is not a valid JWT");
        } catch (KeySourceException e) {
            LOG.warn("Failed to load the JWKS from {}: {}", settings.url(), e.getMessage());
            throw FlotillaError.notApplied(
                            ErrorCode.NETWORK_EXCEPTION, "this node cannot load the key of the token; retry")
                    .exception();
        } catch (BadJOSEException | JOSEException e) {
            throw Authenticator.failed("the token was rejected: " + e.getMessage());
        }
    }
}
