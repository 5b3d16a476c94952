package io.flotilla.kafka.rpc;

import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Identity;
import io.flotilla.model.security.ScramCredential;
import io.flotilla.model.security.ScramMechanism;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;

/**
 * The server's two steps of RFC 5802, on Kafka's message parsers and cryptography. Kafka's own server rejects
 * librdkafka before 2.6.1, which repeats its nonce in front of the server's. An unknown user gets a challenge too, and
 * fails at the proof as a wrong password does.
 */
final class ScramExchange {
    private final Authenticator authenticator;
    private final ScramMechanism mechanism;
    private final ScramFormatter formatter;
    private final ClientFirstMessage clientFirst;
    private final String user;
    private final ScramCredential credential;
    private final ServerFirstMessage serverFirst;

    /** The server's final message, and who the client is. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Result(byte[] token, Identity identity) {}

    ScramExchange(Authenticator authenticator, String mechanism, byte[] token)
            throws SaslException, GeneralSecurityException {
        this.authenticator = authenticator;
        this.mechanism = ScramMechanism.named(mechanism);
        this.formatter = new ScramFormatter(
                org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(mechanism));
        this.clientFirst = new ClientFirstMessage(token);
        this.user = ScramFormatter.username(clientFirst.saslName());
        this.credential = authenticator.credentialOrDecoy(user, this.mechanism);
        this.serverFirst = new ServerFirstMessage(
                clientFirst.nonce(), formatter.secureRandomString(), credential.salt(), credential.iterations());
    }

    byte[] challenge() {
        return serverFirst.toBytes();
    }

    String authorizationId() {
        return clientFirst.authorizationId();
    }

    Result finish(byte[] token, String host) throws SaslException, GeneralSecurityException {
        var clientFinal = new ClientFinalMessage(token);
        byte[] signature = formatter.clientSignature(credential.storedKey(), clientFirst, serverFirst, clientFinal);
        boolean valid = clientFinal.nonce().endsWith(serverFirst.nonce())
                && MessageDigest.isEqual(formatter.storedKey(signature, clientFinal.proof()), credential.storedKey());
        Identity identity = authenticator.ofProof(user, mechanism, credential, valid, host);
        byte[] proof = formatter.serverSignature(credential.serverKey(), clientFirst, serverFirst, clientFinal);
        return new Result(new ServerFinalMessage(null, proof).toBytes(), identity);
    }
}
