package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;

/**
 * Encrypts and decrypts the payloads of queues with {@code encryptionEnabled}. While the broker has
 * no key, such a queue refuses new messages, so that none of them is stored in plain text.
 *
 * <p>Code that appends a message checks {@link #missingKeyRefusal} first; {@code Appends} encrypts.
 */
public record Encryption(PayloadCipher cipher) {
  private static final String NO_KEY =
      "the queue is encrypted (encryptionEnabled) and this broker has no QUEEN_ENCRYPTION_KEY";

  /** Why nothing can be appended to a queue with these options; null when it can. */
  public String missingKeyRefusal(QueueOptions options) {
    return options.encryptionEnabled() && !cipher.loaded() ? NO_KEY : null;
  }

  public void requireKeyFor(QueueOptions options) {
    if (missingKeyRefusal(options) != null) {
      throw new OptionRefusedException(
          "options.encryptionEnabled can't be true: this broker has no QUEEN_ENCRYPTION_KEY");
    }
  }

  /** The item to store: with its payload and headers encrypted, if the queue requires that. */
  public PushItem stored(PushItem item, QueueOptions options) {
    if (!options.encryptionEnabled()) {
      return item;
    }
    if (!cipher.loaded()) {
      throw new IllegalStateException(NO_KEY);
    }
    return new PushItem(
        item.queue(),
        item.partition(),
        item.transactionId(),
        item.producer(),
        encrypted(item.payload()),
        item.id(),
        item.delaySeconds(),
        item.headers() == null ? null : encrypted(item.headers()),
        item.sqs(),
        /* tag= */ null);
  }

  /** Encrypts a stored payload that is copied elsewhere, if its queue now requires that. */
  public Slice encryptedIfRequired(Slice payload, QueueOptions options) {
    boolean wanted = options.encryptionEnabled() && cipher.loaded();
    return wanted && !cipher.opens(payload) ? encrypted(payload) : payload; // Never encrypts twice.
  }

  /**
   * Stored headers that move with their payload, as {@link #encryptedIfRequired}; null stays null.
   */
  public byte[] headersEncryptedIfRequired(Slice headers, QueueOptions options) {
    return headers == null ? null : encryptedIfRequired(headers, options).toBytes();
  }

  /** A stored payload or headers as their producer sent them; null stays null. */
  public Slice decrypted(Slice stored) {
    return cipher.opened(stored);
  }

  public Slice encrypted(Slice payload) {
    return Slice.of(cipher.seal(payload.array(), payload.offset(), payload.length()));
  }
}
