/*
 * catalogd as a program that makes the CA of a new cluster, and signs with it
 * the certificate of the server that has it (discod -secure).
 */
#ifndef CATALOGD_SIGN_H
#define CATALOGD_SIGN_H

/* argv as errand_main() has it.  Returns the exit status. */
int sign_main(int argc, char **argv);
/* The same to take the CA and the other security settings from a backup. */
int sign_backup_main(int argc, char **argv);

#endif
